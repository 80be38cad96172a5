package dev.balsa.broker.security;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The logins of one connection. It remembers its recent headers, so that guesses on other connections do not throttle
 * it. A header that is not known to be valid makes it forget them, since a client that shares the connection through a
 * proxy could otherwise test any number of guesses against them. Thread-safe.
 */
public final class LoginSession {
    private record Recent(long keysVersion, CompletableFuture<Principal> login) {}

    /** Further users of a connection are served from the broker's cache. */
    private static final int MAX_HEADERS = 32;

    private final Authenticator authenticator;
    private final Logins logins;
    private final Authenticator.Client client;
    private @Nullable CompletableFuture<Principal> withoutHeader;
    private LruMap<Fingerprint, Recent> recent = new LruMap<>(MAX_HEADERS);
    private volatile boolean hasLoggedIn;
    private boolean isCertificateValid;

    LoginSession(Authenticator authenticator, Logins logins, Authenticator.Client client) {
        this.authenticator = authenticator;
        this.logins = logins;
        this.client = client;
    }

    /**
     * Authenticates one request. The future is usually complete already; otherwise another thread completes it.
     *
     * @param authorization the value of the {@code authorization} header, which takes precedence over a certificate
     * @return fails with a {@link FailureException}
     */
    public synchronized CompletableFuture<Principal> authenticate(@Nullable String authorization) {
        if (!isCertificateValid) {
            CompletableFuture<Principal> certificate = authenticator.checkRequiredCertificate(client);
            if (certificate.isCompletedExceptionally()) {
                return certificate;
            }
            isCertificateValid = true;
        }
        if (authorization == null || !authenticator.isEnabled()) {
            if (withoutHeader == null || isStale(withoutHeader)) {
                withoutHeader = authenticator.authenticate(client);
            }
            return withoutHeader;
        }
        Fingerprint header = logins.fingerprint(authorization);
        long keysVersion = authenticator.keysVersion();
        Recent known = recent.get(header);
        if (known == null || known.keysVersion() != keysVersion || isStale(known.login())) {
            known = new Recent(keysVersion, logIn(authorization));
            if (!known.login().isCompletedExceptionally()) {
                recent.put(header, known);
            }
        }
        return known.login();
    }

    private CompletableFuture<Principal> logIn(String authorization) {
        CompletableFuture<Principal> login = authenticator.authenticate(client, authorization);
        if (login.state() != Future.State.SUCCESS) {
            recent = new LruMap<>(MAX_HEADERS);
        }
        return login.thenApply(principal -> {
                    hasLoggedIn = true;
                    return principal;
                })
                .exceptionallyCompose(thrown -> {
                    Failure failure = Futures.failure(thrown);
                    // Established clients behind a proxy must outlast the guesses of another, so they get to retry.
                    return Futures.failed(
                            hasLoggedIn && failure.reason() == ErrorReason.TOO_MANY_FAILED_LOGINS
                                    ? Failure.of(ErrorReason.AUTHENTICATION_UNAVAILABLE, failure.message())
                                    : failure);
                });
    }

    /**
     * Checks the SCRAM proof of an existing user on another thread, once the limit on failed logins allows it.
     * A failure is counted and audited.
     *
     * @param isConnected thread-safe; the proof of a client that has left is not checked
     * @return fails with a {@link FailureException}, which is retriable if the proof was not checked
     */
    public <T> CompletableFuture<T> checkProof(String user, BooleanSupplier isConnected, Futures.Computation<T> check) {
        return logins.reported(client, user, () -> logins.proof(client, user, isConnected, check));
    }

    /** Audits an exchange that has failed before its proof, such as for an unknown user. */
    public void auditFailure(String user, String cause) {
        logins.audit(client, user, cause);
    }

    private boolean isStale(CompletableFuture<Principal> login) {
        return login.isDone() && (login.isCompletedExceptionally() || !authenticator.isCurrent(login.resultNow()));
    }
}
