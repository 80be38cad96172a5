package dev.balsa.broker.grpc;

import dev.balsa.broker.grpc.limits.CallTracer;
import dev.balsa.broker.grpc.protocol.CallOrigin;
import dev.balsa.broker.grpc.protocol.CallPrincipal;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.broker.security.Authenticator;
import dev.balsa.broker.security.ListenerClients;
import dev.balsa.broker.security.ListenerSecurity;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.LoginSession;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.net.ChannelSecurity;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.health.v1.HealthGrpc;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/** Authenticates every call on a client listener, except health checks, before any of its messages is parsed. */
final class CallAuthentication implements ServerInterceptor {
    private static final Attributes.Key<LoginSession> SESSION = Attributes.Key.create("login-session");
    private static final Attributes.Key<ListenerClients.Connection> CLIENT = Attributes.Key.create("listener-client");

    private final String listener;
    private final Authenticator authenticator;
    private final ListenerClients clients;
    private final ScheduledExecutorService timer;

    /** @param timer ends the streams whose token expires */
    CallAuthentication(ListenerSecurity security, ScheduledExecutorService timer) {
        this.listener = security.name();
        this.authenticator = security.authenticator();
        this.clients = security.clients();
        this.timer = timer;
    }

    /** Returns the filter that gives each connection its authentication session. */
    ServerTransportFilter filter() {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes connection) {
                String host = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress address
                        ? address.getAddress().getHostAddress()
                        : "";
                LoginSession session = authenticator.newSession(
                        listener, host, ListenerTls.certificates(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION)));
                return connection.toBuilder()
                        .set(SESSION, session)
                        .set(CLIENT, clients.open(host))
                        .build();
            }

            // The attributes are null if the connection has never become ready.
            @Override
            public void transportTerminated(@Nullable Attributes connection) {
                ListenerClients.Connection client = connection == null ? null : connection.get(CLIENT);
                if (client != null) {
                    client.close();
                }
            }
        };
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (HealthGrpc.SERVICE_NAME.equals(call.getMethodDescriptor().getServiceName())) {
            return next.startCall(call, headers);
        }
        if (!authenticator.isEnabled()) {
            noteClient(call, Principal.ANONYMOUS, headers);
            return next.startCall(call, headers);
        }
        CompletableFuture<Principal> login =
                Objects.requireNonNullElseGet(CallTracer.current().login(), () -> logIn(call, headers));
        headers.discardAll(ChannelSecurity.AUTHORIZATION);
        if (login.isDone()) {
            return start(login, call, headers, next);
        }
        DeferredListener<Q> deferred = new DeferredListener<>(call);
        var _ = login.whenComplete((_, _) -> deferred.start(() -> start(login, call, headers, next)));
        return deferred;
    }

    /** Starts the login of a call that has just arrived, and counts the call to its holder. Never blocks. */
    void identify(ServerCall<?, ?> call, Metadata headers, CallTracer tracer) {
        MethodDescriptor<?, ?> method = call.getMethodDescriptor();
        if (HealthGrpc.SERVICE_NAME.equals(method.getServiceName())) {
            tracer.identifyProbe(method);
            return;
        }
        CompletableFuture<Principal> login = authenticator.isEnabled()
                ? logIn(call, headers)
                : CompletableFuture.completedFuture(Principal.ANONYMOUS);
        tracer.setLogin(login);
        if (login.state() == Future.State.SUCCESS) {
            tracer.identify(login.resultNow(), tracer.host(), listener, method);
        } else {
            tracer.awaitLogin();
        }
    }

    private static CompletableFuture<Principal> logIn(ServerCall<?, ?> call, Metadata headers) {
        return Objects.requireNonNull(call.getAttributes().get(SESSION))
                .authenticate(headers.get(ChannelSecurity.AUTHORIZATION));
    }

    private static void noteClient(ServerCall<?, ?> call, Principal principal, Metadata headers) {
        Objects.requireNonNull(call.getAttributes().get(CLIENT)).onRequest(principal, CallOrigin.clientId(headers));
    }

    private <Q, R> ServerCall.Listener<Q> start(
            CompletableFuture<Principal> result,
            ServerCall<Q, R> call,
            Metadata headers,
            ServerCallHandler<Q, R> next) {
        if (result.isCompletedExceptionally()) {
            Throwable error = GrpcErrors.toException(result.exceptionNow());
            call.close(
                    Status.fromThrowable(error),
                    Objects.requireNonNullElseGet(Status.trailersFromThrowable(error), Metadata::new));
            return new ServerCall.Listener<>() {};
        }
        Principal login = result.resultNow();
        noteClient(call, login, headers);
        Context context = Context.current().withValue(CallPrincipal.KEY, login);
        boolean isUnary = call.getMethodDescriptor().getType() == MethodType.UNARY;
        if (isUnary || login.expiresAtMs() == Principal.NEVER) {
            return Contexts.interceptCall(context, call, headers, next);
        }
        ExpiringCall<Q, R> expiring = new ExpiringCall<>(call);
        return expiring.listen(
                Contexts.interceptCall(context, expiring, headers, next), timer, authenticator.remainingMs(login));
    }
}
