package dev.balsa.broker.http;

import dev.balsa.broker.api.Futures;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.net.InetSocketAddress;
import java.time.Duration;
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

    /** Blocks while a password or token is verified. */
    static Principal authenticate(Authenticator authenticator, Request request, Duration timeout)
            throws FailureException {
        ConnectionMetaData connection = request.getConnectionMetaData();
        if (connection.getAttribute(SESSION) == null) {
            connection.setAttribute(
                    SESSION, authenticator.newSession("http", host(request), TlsConnectors.certificates(request)));
        }
        try {
            return ((LoginSession) connection.getAttribute(SESSION))
                    .authenticate(request.getHeaders().get(HttpHeader.AUTHORIZATION))
                    .get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw Futures.failure(e.getCause()).toException();
        } catch (TimeoutException e) {
            throw Failure.of(ErrorReason.AUTHENTICATION_UNAVAILABLE, "the login timed out; retry shortly")
                    .toException();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Failure.of(ErrorReason.SHUTTING_DOWN, "this broker is stopping; use another one")
                    .toException();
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
