package dev.balsa.broker.security;

import dev.balsa.broker.security.access.Principal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the logins of one connection, so that a password is hashed and a certificate validated once and not for
 * every request. A new connection starts without them, so a throttled client cannot test guesses against a cache.
 * Thread-safe.
 */
public final class LoginSession {
    /** A proxy may send the requests of several users on one connection. */
    private static final int MAX_LOGINS = 16;

    private static final ByteBuffer NO_HEADER = ByteBuffer.allocate(0);

    private final Authenticator authenticator;
    private final Authenticator.Client client;
    /** By the digest of the header, which keeps no secret in memory and reveals none through lookup times. */
    private final Map<ByteBuffer, CompletableFuture<Principal>> logins = new HashMap<>();

    LoginSession(Authenticator authenticator, Authenticator.Client client) {
        this.authenticator = authenticator;
        this.client = client;
    }

    /**
     * Authenticates one request. The future is usually complete already; otherwise a worker thread completes it.
     *
     * @param authorization the value of the {@code authorization} header, which takes precedence over a certificate
     * @return fails with a {@link dev.balsa.broker.error.FailureException}
     */
    public synchronized CompletableFuture<Principal> authenticate(@Nullable String authorization) {
        ByteBuffer key = authorization == null ? NO_HEADER : digest(authorization);
        CompletableFuture<Principal> login = logins.get(key);
        if (login == null || isStale(login)) {
            if (logins.size() >= MAX_LOGINS) {
                logins.clear();
            }
            login = authenticator.authenticate(client, authorization);
            logins.put(key, login);
        }
        return login;
    }

    private boolean isStale(CompletableFuture<Principal> login) {
        return login.isDone() && (login.isCompletedExceptionally() || !authenticator.isCurrent(login.resultNow()));
    }

    private static ByteBuffer digest(String header) {
        try {
            return ByteBuffer.wrap(
                    MessageDigest.getInstance("SHA-256").digest(header.getBytes(StandardCharsets.UTF_8)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
