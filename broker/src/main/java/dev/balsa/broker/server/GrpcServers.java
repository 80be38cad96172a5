package dev.balsa.broker.server;

import dev.balsa.common.net.Endpoint;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;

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

    /** @param origin the option that sets the address, with its value */
    static Server bind(ServerBuilder<?> builder, String origin) throws IOException {
        try {
            return builder.build().start();
        } catch (IOException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            throw new IOException(
                    "cannot listen on " + origin + ": " + cause.getMessage()
                            + "; stop the process that uses this address, or choose another one",
                    e);
        }
    }

    static ResourceStack.Closing shutdownNow(Server server) {
        return shutdown -> shutdown.await(server.shutdownNow(), Duration.ofSeconds(SHUTDOWN_TIMEOUT_SECONDS))
                .thenAccept(hasTerminated -> {
                    if (!hasTerminated) {
                        throw new IllegalStateException(
                                "connections did not close within " + SHUTDOWN_TIMEOUT_SECONDS + " s");
                    }
                });
    }
}
