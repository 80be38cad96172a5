package dev.balsa.broker.http;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.Request;

/** Authenticates HTTP requests by their {@code Authorization} header or client certificate, as gRPC calls are. */
final class HttpLogins {
    private static final String SESSION = LoginSession.class.getName();

    private HttpLogins() {}

    /** The future is usually complete already. It fails with a {@link FailureException}. */
    static CompletableFuture<Principal> logIn(Authenticator authenticator, Request request, Duration timeout) {
        // The copy keeps the timeout from failing other requests that wait for the same login.
        return session(authenticator, request)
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

    /** Blocks while a password or token is verified. */
    static Principal authenticate(Authenticator authenticator, Request request, Duration timeout)
            throws FailureException {
        try {
            return logIn(authenticator, request, timeout).get();
        } catch (ExecutionException e) {
            throw Futures.failure(e.getCause()).toException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new FailureException(ErrorReason.SHUTTING_DOWN, "this broker is stopping; use another one");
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
