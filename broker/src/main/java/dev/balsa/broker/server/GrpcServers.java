package dev.balsa.broker.server;

import dev.balsa.common.net.Endpoint;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/** Binds and stops gRPC servers, with error messages meant for the operator. */
final class GrpcServers {
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 2;

    private GrpcServers() {}

    static InetSocketAddress address(Endpoint endpoint) throws IOException {
        InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
        if (address.isUnresolved()) {
            throw new IOException("cannot resolve the host of " + endpoint + "; correct the listener");
        }
        return address;
    }

    static Server bind(ServerBuilder<?> builder, String key, Endpoint endpoint) throws IOException {
        try {
            return builder.build().start();
        } catch (IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(
                    "cannot listen on " + key + "=" + endpoint + ": " + cause.getMessage()
                            + "; stop the process that uses this address, or choose another one",
                    e);
        }
    }

    static void shutdownNow(Server server) throws InterruptedException {
        server.shutdownNow();
        if (!server.awaitTermination(SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException("connections did not close within " + SHUTDOWN_TIMEOUT_SECONDS + " s");
        }
    }
}
