package dev.balsa.common.net;

import io.grpc.InsecureChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;

/** Creates every outbound gRPC channel, so that transport and credentials are chosen in one place. */
public final class GrpcChannels {
    private GrpcChannels() {}

    /** Returns a builder for a plaintext channel. The caller adds its own limits, timeouts and threading. */
    public static NettyChannelBuilder builder(Endpoint endpoint) {
        return NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port(), InsecureChannelCredentials.create());
    }

    /** @throws IllegalArgumentException if the endpoint is not {@code host:port} */
    public static NettyChannelBuilder builder(String endpoint) {
        return builder(Endpoint.parse(endpoint));
    }
}
