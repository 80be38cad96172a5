package dev.balsa.chaos.cluster;

import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ConfigReader;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.server.BrokerDependencies;
import dev.balsa.broker.server.BrokerSettings;
import dev.balsa.broker.server.Node;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.log.io.FileIo;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A single-broker cluster inside this JVM, for inspecting many disk images without the cost of starting a process for
 * each. It has no peers, so all its data comes from its own disk.
 */
public final class SingleBroker implements AutoCloseable {
    private static final long READY_NANOS = TimeUnit.SECONDS.toNanos(20);

    private final Node broker;
    private final PortBlock ports;
    private final ConcurrentLinkedQueue<String> fatal;

    private SingleBroker(Node broker, PortBlock ports, ConcurrentLinkedQueue<String> fatal) {
        this.broker = broker;
        this.ports = ports;
        this.fatal = fatal;
    }

    /**
     * Starts the broker on the given data directory and waits until it is ready.
     *
     * @throws IOException if the broker fails to start
     */
    public static SingleBroker start(Path directory, FileIo files) throws IOException {
        ConcurrentLinkedQueue<String> fatal = new ConcurrentLinkedQueue<>();
        PortBlock ports = PortBlock.reserve();
        Node started;
        try {
            started = Node.start(
                    BrokerSettings.of(new ConfigReader(BrokerSettings.OPTIONS)
                            .overrides(Map.of(
                                    "node.id",
                                    "1",
                                    "controller.quorum.voters",
                                    "1@127.0.0.1:" + (ports.first() + 1),
                                    "log.dir",
                                    directory.toString(),
                                    "listener",
                                    "127.0.0.1:" + ports.first(),
                                    "peer.listener",
                                    "127.0.0.1:" + (ports.first() + 1),
                                    "journal.file.bytes",
                                    "4MiB",
                                    "journal.files",
                                    "4",
                                    "segment.bytes",
                                    "2MiB",
                                    "shutdown.timeout.ms",
                                    "100"))
                            .read()),
                    BrokerDependencies.system().withFiles(files),
                    fatal::add);
        } catch (ConfigException e) {
            ports.close();
            throw new IOException(e);
        } catch (IOException | RuntimeException e) {
            ports.close();
            throw e;
        }
        SingleBroker broker = new SingleBroker(started, ports, fatal);
        broker.awaitReady();
        return broker;
    }

    private void awaitReady() throws IOException {
        long deadlineNanos = System.nanoTime() + READY_NANOS;
        while (!broker.isReady()) {
            if (System.nanoTime() - deadlineNanos > 0 || !fatal.isEmpty()) {
                close();
                throw new IOException("The broker did not become ready: " + fatal);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
    }

    public String bootstrap() {
        return "127.0.0.1:" + ports.first();
    }

    public void createTopic(String name, int partitions) throws IOException {
        var channel = GrpcChannels.builder(bootstrap()).build();
        try {
            TopicServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .createTopic(CreateTopicRequest.newBuilder()
                            .setName(name)
                            .setPartitions(partitions)
                            .setReplicationFactor(1)
                            .build());
        } finally {
            channel.shutdownNow();
        }
    }

    @Override
    public void close() {
        broker.close();
        ports.close();
    }
}
