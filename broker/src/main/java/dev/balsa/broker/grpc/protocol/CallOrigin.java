package dev.balsa.broker.grpc.protocol;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.security.ClientIdentity;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.net.GrpcChannels;
import io.grpc.ClientInterceptor;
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
public record CallOrigin(String host, String listener, String clientId) {
    private static final Context.Key<CallOrigin> KEY = Context.keyWithDefault("origin", new CallOrigin("", "GRPC", ""));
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

    /** Returns an origin whose client id is truncated to the length that quotas use. */
    public static CallOrigin of(String host, String listener, String clientId) {
        return new CallOrigin(host, listener, shortened(clientId));
    }

    /** Returns a context in which services see this origin and principal. */
    public Context addTo(Context context, Principal principal) {
        return context.withValues(KEY, this, CallPrincipal.KEY, principal);
    }

    /** Returns the interceptor for a client listener. */
    public static ServerInterceptor direct(String listener) {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                return Contexts.interceptCall(
                        Context.current().withValue(KEY, new CallOrigin(remoteHost(call), listener, clientId(headers))),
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
                CallOrigin origin = new CallOrigin(
                        Objects.requireNonNullElse(headers.get(HOST), ""),
                        RequestContext.PEER_LISTENER,
                        clientId(headers));
                return Contexts.interceptCall(origin.addTo(Context.current(), principal), call, headers, next);
            }
        };
    }

    public static boolean isForwarded(Metadata headers) {
        return headers.containsKey(PRINCIPAL);
    }

    /** Returns an interceptor for calls that the other broker serves as if this client had sent them. */
    public static ClientInterceptor onBehalfOf(ClientIdentity client) {
        Metadata headers = new Metadata();
        headers.put(PRINCIPAL, client.principal().name().getBytes(StandardCharsets.UTF_8));
        headers.put(CREDENTIAL_ID, Long.toString(client.principal().credentialId()));
        headers.put(EXPIRES_AT_MS, Long.toString(client.principal().expiresAtMs()));
        headers.put(HOST, client.clientHost());
        if (!client.clientId().isEmpty()) {
            headers.put(GrpcChannels.CLIENT_ID, shortened(client.clientId()).getBytes(StandardCharsets.UTF_8));
        }
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /** Returns the name that the sender of a call gives itself; empty if there is none. */
    public static String clientId(Metadata headers) {
        byte[] id = headers.get(GrpcChannels.CLIENT_ID);
        return id == null ? "" : shortened(new String(id, StandardCharsets.UTF_8));
    }

    private static String shortened(String clientId) {
        return clientId.substring(0, Math.min(clientId.length(), Quotas.MAX_CLIENT_ID_CHARS));
    }

    private static Principal principal(Metadata headers) {
        byte[] name = headers.get(PRINCIPAL);
        String credentialId = headers.get(CREDENTIAL_ID);
        String expiresAtMs = headers.get(EXPIRES_AT_MS);
        return name == null || credentialId == null || expiresAtMs == null
                ? Principal.ANONYMOUS
                : new Principal(
                        new String(name, StandardCharsets.UTF_8),
                        Long.parseLong(credentialId),
                        Long.parseLong(expiresAtMs));
    }

    private static String remoteHost(ServerCall<?, ?> call) {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress address
                        && address.getAddress() != null
                ? address.getAddress().getHostAddress()
                : "";
    }
}
