package dev.balsa.kafka.security;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.common.error.ErrorReason;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramSaslServer;
import org.jspecify.annotations.Nullable;

/** Runs the SCRAM implementation of kafka-clients (RFC 5802) on Balsa's stored credentials. */
final class ScramExchange implements SaslExchange {
    private final ScramMechanism mechanism;
    private final AccessControl users;
    private final LoginSession session;
    private final RequestContext client;
    private final SaslServer server;
    private String user = "";
    private @Nullable ScramCredential credential;
    private @Nullable FailureException lookupFailure;

    ScramExchange(ScramMechanism mechanism, AccessControl users, LoginSession session, RequestContext client) {
        this.mechanism = mechanism;
        this.users = users;
        this.session = session;
        this.client = client;
        try {
            server = new ScramSaslServer(
                    org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
                            mechanism.saslName()),
                    Map.of(),
                    this::lookUp);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this Java runtime lacks an algorithm of " + mechanism.saslName(), e);
        }
    }

    private void lookUp(Callback[] callbacks) throws UnsupportedCallbackException {
        for (Callback callback : callbacks) {
            switch (callback) {
                case NameCallback name -> user = name.getDefaultName();
                // The subclass asks for a delegation token.
                case ScramCredentialCallback request
                when request.getClass() == ScramCredentialCallback.class -> supply(request);
                default -> throw new UnsupportedCallbackException(callback);
            }
        }
    }

    private void supply(ScramCredentialCallback request) {
        try {
            ScramCredential found = users.credential(user, mechanism);
            credential = found;
            if (found != null) {
                request.scramCredential(new org.apache.kafka.common.security.scram.ScramCredential(
                        found.salt(), found.storedKey(), found.serverKey(), found.iterations()));
            }
        } catch (FailureException e) {
            lookupFailure = e;
        }
    }

    @Override
    public CompletableFuture<Step> evaluate(byte[] token) throws FailureException {
        if (credential != null) {
            return session.checkProof(user, client::isConnected, () -> step(token));
        }
        try {
            return CompletableFuture.completedFuture(step(token));
        } catch (FailureException e) {
            if (!e.failure().reason().isRetriable()) {
                session.auditFailure(user, e.failure().message());
            }
            throw e;
        }
    }

    private Step step(byte[] token) throws FailureException {
        byte[] challenge;
        try {
            challenge = server.evaluateResponse(token);
        } catch (SaslException | AuthenticationException | IllegalArgumentException e) {
            throw lookupFailure == null ? rejected(e) : lookupFailure;
        }
        Principal login =
                server.isComplete() ? Objects.requireNonNull(credential).principal(user) : null;
        return new Step(challenge, login);
    }

    private static FailureException rejected(Exception cause) {
        // The library has no exception type for this, and checks the nonce before the password.
        boolean hasWrongNonce = String.valueOf(cause.getMessage()).startsWith("Invalid client nonce");
        String message = hasWrongNonce
                ? "the client's SCRAM nonce is wrong, as that of librdkafka before 2.6.1 always is; upgrade the client, or use the mechanism PLAIN"
                : "the user name or password is wrong";
        return new FailureException(ErrorReason.CREDENTIALS_INVALID, message);
    }
}
