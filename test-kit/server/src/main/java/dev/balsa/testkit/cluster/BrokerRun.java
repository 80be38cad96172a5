package dev.balsa.testkit.cluster;

import dev.balsa.broker.server.EmbeddedBroker;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One run of a broker, from its start to its end. Thread-safe. */
interface BrokerRun {
    /** Completes once the ports and files are free, with the cause if the broker has ended by itself. */
    CompletableFuture<String> ended();

    /** Shuts the broker down as SIGTERM does, and waits for its end. */
    void stop();

    /** Ends the broker as SIGKILL does, and waits for its end. */
    void kill();

    /** Empty if the broker runs in this JVM. */
    Optional<ProcessHandle> process();

    /** A broker in this JVM. */
    record Embedded(EmbeddedBroker broker) implements BrokerRun {
        @Override
        public CompletableFuture<String> ended() {
            return broker.ended();
        }

        @Override
        public void stop() {
            broker.stop();
        }

        @Override
        public void kill() {
            broker.kill();
        }

        @Override
        public Optional<ProcessHandle> process() {
            return Optional.empty();
        }
    }
}
