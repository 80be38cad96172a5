package dev.balsa.kafka.security;

import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.kafka.protocol.KafkaConnection;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The identity of one connection. A client either runs a SASL exchange before its first ordinary request, or is
 * identified at that request by its certificate or as anonymous. Event loop only, except for {@link #principal}.
 */
public final class ConnectionLogin {
    private static final String PLAIN = "PLAIN";
    private static final String OAUTHBEARER = "OAUTHBEARER";

    private final Authenticator authenticator;
    private final AccessControl users;
    private final KafkaConnection connection;
    private final Supplier<List<X509Certificate>> certificates;
    private volatile @Nullable Principal login;
    private @Nullable SaslExchange exchange;
    private boolean hasRawTokens;
    private @Nullable String rejection;

    /** @param certificates returns the client's chain, once the TLS handshake is complete */
    public ConnectionLogin(
            Authenticator authenticator,
            AccessControl users,
            KafkaConnection connection,
            Supplier<List<X509Certificate>> certificates) {
        this.authenticator = authenticator;
        this.users = users;
        this.connection = connection;
        this.certificates = certificates;
    }

    /** @throws IllegalStateException before {@link #require} has passed */
    public Principal principal() {
        Principal current = login;
        if (current == null) {
            throw new IllegalStateException("the connection is not authenticated");
        }
        return current;
    }

    /** Whether the client may be anyone. */
    public boolean isPending() {
        return login == null && authenticator.isEnabled();
    }

    /** Whether {@link #principal} is known. */
    public boolean isAuthenticated() {
        return login != null;
    }

    /** Whether the connection's token has expired, and was not renewed in time. */
    public boolean hasExpired() {
        Principal current = login;
        return current != null && authenticator.remainingMs(current) <= 0;
    }

    /** Whether the next frame is a bare SASL token, as after version 0 of the handshake. */
    public boolean expectsRawToken() {
        return exchange != null && hasRawTokens;
    }

    /** The reason to close the connection once the current response is written, or null. */
    public @Nullable String rejection() {
        return rejection;
    }

    /** Whether a request may be sent before the login. */
    public static boolean isPublic(short key) {
        return key == ApiKeys.API_VERSIONS.id
                || key == ApiKeys.SASL_HANDSHAKE.id
                || key == ApiKeys.SASL_AUTHENTICATE.id;
    }

    /** @throws AuthenticationException unless the connection has a valid login, or gets one without SASL */
    public void require() {
        Principal current = login;
        if (current == null && exchange == null) {
            login = withoutSasl();
        } else if (current == null) {
            throw new AuthenticationException("it sent a request in the middle of its SASL exchange");
        } else if (!authenticator.isCurrent(current)) {
            throw new AuthenticationException("its token has expired, or its password was changed or deleted");
        }
    }

    private Principal withoutSasl() {
        // Without a header, the authenticator decides on the calling thread.
        CompletableFuture<Principal> result = newSession().authenticate(null);
        if (result.isCompletedExceptionally()) {
            throw new AuthenticationException(
                    Futures.failure(result.exceptionNow()).message());
        }
        return result.resultNow();
    }

    private LoginSession newSession() {
        return authenticator.newSession(connection.listener(), connection.clientHost(), certificates.get());
    }

    SaslHandshakeResponseData handshake(String mechanism, int version) {
        Map<String, Supplier<SaslExchange>> mechanisms = mechanisms();
        var response = new SaslHandshakeResponseData().setMechanisms(List.copyOf(mechanisms.keySet()));
        Supplier<SaslExchange> chosen = mechanisms.get(mechanism);
        if (chosen == null) {
            rejection = "it asked for the SASL mechanism " + TopicName.quoted(mechanism) + ", but the listener "
                    + connection.listener() + " enables " + mechanisms.keySet();
            return response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code());
        }
        exchange = chosen.get();
        hasRawTokens = version == 0;
        return response;
    }

    private Map<String, Supplier<SaslExchange>> mechanisms() {
        Map<String, Supplier<SaslExchange>> mechanisms = new TreeMap<>();
        mechanisms.put(PLAIN, () -> HeaderExchange.plain(newSession()));
        for (ScramMechanism scram : ScramMechanism.values()) {
            mechanisms.put(scram.saslName(), () -> new ScramExchange(scram, users, newSession(), connection));
        }
        mechanisms.put(OAUTHBEARER, () -> HeaderExchange.bearer(newSession()));
        mechanisms.keySet().retainAll(authenticator.saslMechanisms());
        return mechanisms;
    }

    CompletableFuture<SaslAuthenticateResponseData> authenticate(byte[] token) {
        SaslExchange running = exchange;
        if (running == null) {
            return CompletableFuture.completedFuture(
                    reject(Errors.ILLEGAL_SASL_STATE, "send SaslHandshake before SaslAuthenticate"));
        }
        return Futures.attempt(() -> running.evaluate(token))
                .handleAsync(
                        (step, thrown) -> thrown == null ? advance(step) : fail(Futures.failure(thrown)),
                        connection.loop());
    }

    private SaslAuthenticateResponseData advance(SaslExchange.Step step) {
        var response = new SaslAuthenticateResponseData().setErrorMessage(null).setAuthBytes(step.challenge());
        Principal next = step.login();
        if (next == null) {
            return response;
        }
        Principal previous = login;
        if (previous != null && !previous.name().equals(next.name())) {
            return reject(Errors.SASL_AUTHENTICATION_FAILED, "a connection cannot change its user; open a new one");
        }
        login = next;
        exchange = null;
        return response.setSessionLifetimeMs(
                next.expiresAtMs() == Principal.NEVER ? 0 : Math.max(1, authenticator.remainingMs(next)));
    }

    private SaslAuthenticateResponseData fail(Failure failure) {
        if (failure.reason().isRetriable()) {
            // Clients give up after any error response, but retry after losing the connection.
            connection.close(failure.message());
        }
        return reject(Errors.SASL_AUTHENTICATION_FAILED, failure.message());
    }

    private SaslAuthenticateResponseData reject(Errors error, String message) {
        rejection = message;
        return new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(message);
    }
}
