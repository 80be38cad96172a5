package dev.balsa.broker.http;

import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.ListenerClients;
import dev.balsa.broker.security.ListenerSecurity;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;

/** Authenticates HTTP requests by their {@code Authorization} header or client certificate, as gRPC calls are. */
final class HttpLogins {
    private static final String SESSION = LoginSession.class.getName();

    private final BrokerSecurity security;
    private final ListenerSecurity listener;

    HttpLogins(BrokerSecurity security) {
        this.security = security;
        this.listener = security.listener(ListenerConfig.HTTP);
    }

    /** The future is usually complete already. It fails with a {@link FailureException}. */
    CompletableFuture<Principal> logIn(Request request, Duration timeout) {
        ListenerClients clients = security.httpClients(TlsConnectors.isEncrypted(request));
        String host = host(request);
        String clientId = Objects.requireNonNullElse(
                request.getHeaders().get("Balsa-Client-Id"),
                Objects.requireNonNullElse(request.getHeaders().get(HttpHeader.USER_AGENT), ""));
        CompletableFuture<Principal> login = isAlwaysAnonymous(request)
                ? CompletableFuture.completedFuture(Principal.ANONYMOUS)
                : verify(request, timeout);
        var _ = login.thenAccept(principal -> clients.onRequest(host, principal, clientId));
        return login;
    }

    /** Whether the request is served only because of {@code http.plaintext.enable}. */
    boolean isAlwaysAnonymous(Request request) {
        ListenerTls tls = listener.tls();
        return tls != null && tls.servesPlaintext() && !TlsConnectors.isEncrypted(request);
    }

    private CompletableFuture<Principal> verify(Request request, Duration timeout) {
        // The copy keeps the timeout from failing other requests that wait for the same login.
        return session(listener.authenticator(), request)
                .authenticate(request.getHeaders().get(HttpHeader.AUTHORIZATION))
                .copy()
                .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionallyCompose(thrown -> Futures.failed(
                        thrown instanceof TimeoutException
                                ? Failure.of(
                                        ErrorReason.AUTHENTICATION_UNAVAILABLE, "the login timed out; retry shortly")
                                : Futures.failure(thrown)));
    }

    private static LoginSession session(Authenticator authenticator, Request request) {
        ConnectionMetaData connection = request.getConnectionMetaData();
        // The streams of an HTTP/2 connection arrive on several threads.
        synchronized (connection.getConnection()) {
            if (connection.getAttribute(SESSION) == null) {
                connection.setAttribute(
                        SESSION, authenticator.newSession("http", host(request), TlsConnectors.certificates(request)));
            }
            return (LoginSession) connection.getAttribute(SESSION);
        }
    }

    /** The address of the connection. Headers of proxies are not trusted. */
    static String host(Request request) {
        return request.getConnectionMetaData().getRemoteSocketAddress() instanceof InetSocketAddress address
                        && address.getAddress() != null
                ? address.getAddress().getHostAddress()
                : "";
    }
}
