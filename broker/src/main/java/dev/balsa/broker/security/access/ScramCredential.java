package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * The values that a SCRAM server stores instead of a password (RFC 5802, section 3). The arrays must not be modified.
 */
@SuppressWarnings("ArrayRecordComponent") // Compared by content below.
public record ScramCredential(
        ScramMechanism mechanism, byte[] salt, int iterations, byte[] storedKey, byte[] serverKey) {
    public static final int DEFAULT_ITERATIONS = 8_192;

    private static final int MIN_ITERATIONS = 4_096;
    private static final int MAX_ITERATIONS = 16_384;
    private static final int MAX_SALT_BYTES = 256;
    private static final int MAX_PASSWORD_BYTES = 1_024;

    /**
     * Derives one credential per mechanism. Takes tens of milliseconds.
     *
     * @param salts supplies random values
     * @throws FailureException {@code INVALID_REQUEST} if the password is empty or too long
     */
    public static List<ScramCredential> ofPassword(String password, Supplier<UUID> salts) throws FailureException {
        checkPassword(password);
        List<ScramCredential> credentials = new ArrayList<>();
        for (ScramMechanism mechanism : ScramMechanism.values()) {
            byte[] salt = salts.get().toString().getBytes(StandardCharsets.US_ASCII);
            credentials.add(ofSaltedPassword(
                    mechanism, salt, DEFAULT_ITERATIONS, mechanism.saltedPassword(password, salt, DEFAULT_ITERATIONS)));
        }
        return credentials;
    }

    /** @throws FailureException {@code INVALID_REQUEST} if the password is empty or too long */
    public static void checkPassword(String password) throws FailureException {
        if (password.isEmpty() || password.getBytes(StandardCharsets.UTF_8).length > MAX_PASSWORD_BYTES) {
            throw Names.invalid("a password must have 1 to " + MAX_PASSWORD_BYTES + " bytes");
        }
    }

    /**
     * Derives a credential from a password that the client has salted, as in KIP-554.
     *
     * @throws FailureException {@code INVALID_REQUEST}
     */
    public static ScramCredential ofSaltedPassword(
            ScramMechanism mechanism, byte[] salt, int iterations, byte[] saltedPassword) throws FailureException {
        if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
            throw Names.invalid("a SCRAM credential needs " + MIN_ITERATIONS + " to " + MAX_ITERATIONS
                    + " iterations, not " + iterations);
        }
        if (salt.length == 0 || salt.length > MAX_SALT_BYTES || saltedPassword.length != mechanism.keyBytes()) {
            throw Names.invalid(mechanism.saslName() + " needs a salt of 1 to " + MAX_SALT_BYTES
                    + " bytes and a salted password of " + mechanism.keyBytes());
        }
        return new ScramCredential(
                mechanism,
                salt.clone(),
                iterations,
                storedKey(mechanism, saltedPassword),
                mechanism.hmac(saltedPassword, "Server Key"));
    }

    /**
     * Returns a credential that no password matches, so that rejecting an unknown user takes as long as rejecting a
     * known one.
     */
    public static ScramCredential unmatchable() {
        return new ScramCredential(
                ScramMechanism.SCRAM_SHA_256, new byte[1], DEFAULT_ITERATIONS, new byte[0], new byte[0]);
    }

    private static byte[] storedKey(ScramMechanism mechanism, byte[] saltedPassword) {
        return mechanism.hash(mechanism.hmac(saltedPassword, "Client Key"));
    }

    /** Checks a password, comparing in constant time. Takes milliseconds, so never call it on an event loop. */
    public boolean matches(String password) {
        return MessageDigest.isEqual(
                storedKey, storedKey(mechanism, mechanism.saltedPassword(password, salt, iterations)));
    }

    /** Differs for every salt and password, and is never 0. Not for display. */
    public long id() {
        long id = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            id = (id << Byte.SIZE) | (storedKey[i] & 0xFF);
        }
        return id | 1;
    }

    /** Returns the principal of a client that has proven its knowledge of this credential's password. */
    public Principal principal(String userName) {
        return new Principal(Principal.USER_PREFIX + userName, id());
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ScramCredential that
                && mechanism == that.mechanism
                && iterations == that.iterations
                && Arrays.equals(salt, that.salt)
                && MessageDigest.isEqual(storedKey, that.storedKey)
                && MessageDigest.isEqual(serverKey, that.serverKey);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(salt);
    }

    /** Omits the salt and the keys, which would allow guessing the password offline. */
    @Override
    public String toString() {
        return mechanism.saslName() + " with " + iterations + " iterations";
    }
}
