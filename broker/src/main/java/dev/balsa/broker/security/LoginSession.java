package dev.balsa.broker.security;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.access.Principal;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The logins of one connection. It remembers its latest header, so that guesses on other connections do not throttle
 * it. It remembers no earlier ones, since a client that shares the connection through a proxy could test any number of
 * guesses against them. Thread-safe.
 */
public final class LoginSession {
    private record Latest(Fingerprint header, long keysVersion, CompletableFuture<Principal> login) {}

    private final Authenticator authenticator;
    private final Logins logins;
    private final Authenticator.Client client;
    private @Nullable CompletableFuture<Principal> withoutHeader;
    private @Nullable Latest latest;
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
        if (latest == null
                || !latest.header().equals(header)
                || latest.keysVersion() != keysVersion
                || isStale(latest.login())) {
            latest = new Latest(header, keysVersion, authenticator.authenticate(client, authorization));
        }
        return latest.login();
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
