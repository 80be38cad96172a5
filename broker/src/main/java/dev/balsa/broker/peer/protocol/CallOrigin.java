package dev.balsa.broker.peer.protocol;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.security.access.Principal;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.stub.MetadataUtils;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/**
 * The client address and the listener of a gRPC call. A forwarded call carries its client's address and principal in
 * headers, which only the peer listener reads, since only brokers can connect to it.
 *
 * @param host an IP address, or empty if unknown
 */
public record CallOrigin(String host, String listener) {
    private static final Context.Key<CallOrigin> KEY = Context.keyWithDefault("origin", new CallOrigin("", "grpc"));
    private static final Metadata.Key<byte[]> PRINCIPAL =
            Metadata.Key.of("balsa-principal-bin", Metadata.BINARY_BYTE_MARSHALLER);
    private static final Metadata.Key<String> CREDENTIAL_ID =
            Metadata.Key.of("balsa-credential-id", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> EXPIRES_AT_MS =
            Metadata.Key.of("balsa-expires-at-ms", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> HOST =
            Metadata.Key.of("balsa-client-host", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns the origin of the call on this thread. */
    public static CallOrigin current() {
        return KEY.get();
    }

    /** Returns the interceptor for the client listener. */
    public static ServerInterceptor direct() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                return Contexts.interceptCall(
                        Context.current().withValue(KEY, new CallOrigin(remoteHost(call), "grpc")),
                        call,
                        headers,
                        next);
            }
        };
    }

    /** Returns the interceptor for client services on the peer listener. A call without the headers is anonymous. */
    public static ServerInterceptor forwarded() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                Principal principal = principal(headers);
                CallOrigin origin =
                        new CallOrigin(Objects.requireNonNullElse(headers.get(HOST), ""), RequestContext.PEER_LISTENER);
                return Contexts.interceptCall(
                        Context.current().withValues(KEY, origin, CallPrincipal.KEY, principal), call, headers, next);
            }
        };
    }

    /** Returns a channel whose calls the other broker serves as if this client had sent them. */
    public static Channel onBehalfOf(RequestContext client, Channel channel) {
        Metadata headers = new Metadata();
        headers.put(PRINCIPAL, client.principal().name().getBytes(StandardCharsets.UTF_8));
        headers.put(CREDENTIAL_ID, Long.toString(client.principal().credentialId()));
        headers.put(EXPIRES_AT_MS, Long.toString(client.principal().expiresAtMs()));
        headers.put(HOST, client.clientHost());
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /** A broker of an older version sends only the name. */
    private static Principal principal(Metadata headers) {
        byte[] name = headers.get(PRINCIPAL);
        String credentialId = headers.get(CREDENTIAL_ID);
        String expiresAtMs = headers.get(EXPIRES_AT_MS);
        return name == null
                ? Principal.ANONYMOUS
                : new Principal(
                        new String(name, StandardCharsets.UTF_8),
                        credentialId == null ? 0 : Long.parseLong(credentialId),
                        expiresAtMs == null ? Principal.NEVER : Long.parseLong(expiresAtMs));
    }

    private static String remoteHost(ServerCall<?, ?> call) {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress address
                        && address.getAddress() != null
                ? address.getAddress().getHostAddress()
                : "";
    }
}
