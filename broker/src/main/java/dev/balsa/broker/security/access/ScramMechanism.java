package dev.balsa.broker.security.access;

import dev.balsa.broker.error.FailureException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** The SCRAM variants of RFC 7677 and KIP-84. */
public enum ScramMechanism {
    SCRAM_SHA_256("SHA-256", "HmacSHA256", 32),
    SCRAM_SHA_512("SHA-512", "HmacSHA512", 64);

    private final String digest;
    private final String mac;
    private final int keyBytes;

    ScramMechanism(String digest, String mac, int keyBytes) {
        this.digest = digest;
        this.mac = mac;
        this.keyBytes = keyBytes;
    }

    /** The name in SASL, such as {@code SCRAM-SHA-256}. */
    public String saslName() {
        return "SCRAM-" + digest;
    }

    /** @throws FailureException {@code INVALID_REQUEST} unless a mechanism has this {@link #saslName} */
    public static ScramMechanism ofSaslName(String name) throws FailureException {
        return Arrays.stream(values())
                .filter(mechanism -> mechanism.saslName().equals(name))
                .findAny()
                .orElseThrow(() -> Names.invalid("the mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512"));
    }

    int keyBytes() {
        return keyBytes;
    }

    /** The function H of RFC 5802. */
    byte[] hash(byte[] data) {
        try {
            return MessageDigest.getInstance(digest).digest(data);
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /** The function HMAC of RFC 5802. */
    byte[] hmac(byte[] key, String text) {
        try {
            Mac hmac = Mac.getInstance(mac);
            hmac.init(new SecretKeySpec(key, mac));
            return hmac.doFinal(text.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        }
    }

    /** The function Hi of RFC 5802, which is PBKDF2. As in Kafka, the password is UTF-8 without SASLprep. */
    byte[] saltedPassword(String password, byte[] salt, int iterations) {
        PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, iterations, keyBytes * Byte.SIZE);
        try {
            return SecretKeyFactory.getInstance("PBKDF2With" + mac)
                    .generateSecret(spec)
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw unavailable(e);
        } finally {
            spec.clearPassword();
        }
    }

    private IllegalStateException unavailable(GeneralSecurityException cause) {
        return new IllegalStateException("this Java runtime lacks an algorithm of " + saslName(), cause);
    }
}
