package dev.balsa.common.net;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.util.function.Supplier;

/** Creates every outbound gRPC channel, so that transport and credentials are chosen in one place. */
public final class GrpcChannels {
    /** The header with the client id that selects quotas, in UTF-8. */
    public static final Metadata.Key<byte[]> CLIENT_ID =
            Metadata.Key.of("balsa-client-id-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private GrpcChannels() {}

    /** Returns a channel builder. The caller adds its own limits, timeouts and threading. */
    public static NettyChannelBuilder builder(Endpoint endpoint, ChannelSecurity security) {
        SslContext tls = security.tls();
        NettyChannelBuilder builder = forEndpoint(
                endpoint,
                tls == null ? InsecureChannelCredentials.create() : NettySslContextChannelCredentials.create(tls));
        Supplier<String> authorization = security.authorization();
        return authorization == null ? builder : builder.intercept(new Authorization(authorization));
    }

    /** @throws IllegalArgumentException if the endpoint is not {@code host:port} */
    public static NettyChannelBuilder builder(String endpoint, ChannelSecurity security) {
        return builder(Endpoint.parse(endpoint), security);
    }

    /** Returns a builder for a plaintext channel to {@code host:port}. */
    public static NettyChannelBuilder builder(String endpoint) {
        return builder(endpoint, ChannelSecurity.PLAINTEXT);
    }

    @SuppressWarnings("deprecation") // The replacement of nameResolverFactory does not let the caller choose Netty.
    private static NettyChannelBuilder forEndpoint(Endpoint endpoint, ChannelCredentials credentials) {
        try {
            return NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port(), credentials);
        } catch (IllegalArgumentException invalidInUri) {
            return NettyChannelBuilder.forTarget("dns:///broker", credentials)
                    .nameResolverFactory(LenientNameResolver.factory(endpoint));
        }
    }

    private record Authorization(Supplier<String> value) implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    headers.put(ChannelSecurity.AUTHORIZATION, value.get());
                    super.start(listener, headers);
                }
            };
        }
    }
}
