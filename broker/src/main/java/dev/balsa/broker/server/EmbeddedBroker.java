package dev.balsa.broker.server;

import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.config.BrokerConfig;
import dev.balsa.broker.config.ConfigException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A broker inside the test kit's process, which several of them may share. Thread-safe; runs once. */
public final class EmbeddedBroker {
    private final CompletableFuture<String> ended = new CompletableFuture<>();
    private final Node node;

    /**
     * Starts the broker without waiting for its peers.
     *
     * @param interceptor ignored unless fault injection is enabled
     * @param memoryShares the broker's budgets are scaled to one of this many equal parts of the JVM's memory
     * @throws IOException if a directory or the peer listener cannot be used
     */
    public EmbeddedBroker(BrokerConfig config, RequestInterceptor interceptor, int memoryShares)
            throws IOException, ConfigException {
        BrokerDependencies system = BrokerDependencies.system();
        CompletableFuture<String> crash = new CompletableFuture<>();
        var platform = new SharedPlatform(interceptor, memoryShares, () -> crash.complete("killed by a fault"));
        node = Node.start(
                BrokerSettings.of(config),
                new BrokerDependencies(
                        system.clock(), system.wallClock(), system.seeds(), system.files(), system.ids(), platform),
                crash::complete);
        var _ = crash.thenAccept(reason -> platform.runDetached("balsa-crash", () -> end(true, reason)));
    }

    /** Completes once the broker has released its ports and files, with the cause if it has ended by itself. */
    public CompletableFuture<String> ended() {
        return ended.copy();
    }

    /** Shuts down as on SIGTERM. Blocks. */
    public void stop() {
        end(false, "");
    }

    /** Drops all connections before anything else, so that peers and clients observe a crash. Blocks. */
    public void kill() {
        end(true, "");
    }

    private void end(boolean isCrash, String reason) {
        Broker broker = node.broker();
        if (isCrash && broker != null) {
            broker.abort();
        }
        node.close();
        ended.complete(reason);
    }

    private static final class SharedPlatform extends SystemPlatform {
        private final RequestInterceptor interceptor;
        private final int memoryShares;
        private final Runnable halt;

        SharedPlatform(RequestInterceptor interceptor, int memoryShares, Runnable halt) {
            this.interceptor = interceptor;
            this.memoryShares = memoryShares;
            this.halt = halt;
        }

        @Override
        public long heapBytes() {
            return super.heapBytes() / memoryShares;
        }

        @Override
        public long directMemoryBytes() {
            return super.directMemoryBytes() / memoryShares;
        }

        @Override
        public Optional<RequestInterceptor> interceptor() {
            return Optional.of(interceptor);
        }

        @Override
        public void halt() {
            halt.run();
        }
    }
}
