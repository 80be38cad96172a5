package dev.balsa.broker.http;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.config.AuthenticationMethod;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.grpc.LocalServer;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.broker.security.access.Principal;
import java.time.Duration;
import java.util.OptionalInt;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;

/** Connects HTTP handlers to a running broker's application layer. Thread-safe. */
public final class BrokerAccess {
    private final BrokerApi api;
    private final ClientMemory memory;
    private final Authenticator authenticator;
    private final HttpLogins logins;
    private final LocalServer services;
    /** Scrapes and extensions together may use as much memory as one gRPC connection. */
    private final ClientMemory.Shares shares = new ClientMemory.Shares();

    public BrokerAccess(BrokerApi api, ClientMemory memory, BrokerSecurity security, LocalServer services) {
        this.services = services;
        this.authenticator = security.listener(ListenerConfig.HTTP).authenticator();
        this.logins = new HttpLogins(security);
        this.api = api;
        this.memory = memory;
    }

    LocalServer services() {
        return services;
    }

    Authenticator authenticator() {
        return authenticator;
    }

    HttpLogins logins() {
        return logins;
    }

    BrokerApi api() {
        return api;
    }

    /** Creates the context of a request, which is cancelled and whose memory is released when the request ends. */
    RequestContext context(Principal principal, Request request, Duration timeout) {
        return new HttpCall(principal, request, timeout, new MemoryAccount(memory, shares));
    }

    /**
     * Returns the status for a failed login or authorization, and adds the challenge that status 401 needs. Empty for
     * other errors.
     */
    OptionalInt rejectionStatus(Failure failure, Request request, HttpFields.Mutable responseHeaders) {
        // A browser sends a password only after a challenge, also to a listener that admits anonymous clients.
        boolean mayLogIn = authenticator.accepts(AuthenticationMethod.PASSWORD)
                && !logins.isAlwaysAnonymous(request)
                && !request.getHeaders().contains(HttpHeader.AUTHORIZATION)
                && TlsConnectors.certificates(request).isEmpty();
        int status = switch (failure.reason()) {
            case CREDENTIALS_MISSING, CREDENTIALS_INVALID, CREDENTIALS_EXPIRED -> HttpStatus.UNAUTHORIZED_401;
            case TOO_MANY_FAILED_LOGINS -> HttpStatus.TOO_MANY_REQUESTS_429;
            case TOPIC_AUTHORIZATION_FAILED,
                    GROUP_AUTHORIZATION_FAILED,
                    TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                    CLUSTER_AUTHORIZATION_FAILED -> mayLogIn ? HttpStatus.UNAUTHORIZED_401 : HttpStatus.FORBIDDEN_403;
            default -> 0;
        };
        if (status == HttpStatus.UNAUTHORIZED_401) {
            responseHeaders.put(
                    HttpHeader.WWW_AUTHENTICATE,
                    authenticator.accepts(AuthenticationMethod.PASSWORD)
                            ? "Basic realm=\"Balsa\", charset=\"UTF-8\""
                            : "Bearer realm=\"Balsa\"");
        }
        return status == 0 ? OptionalInt.empty() : OptionalInt.of(status);
    }
}
