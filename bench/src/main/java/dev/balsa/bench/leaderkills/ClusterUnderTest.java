package dev.balsa.bench.leaderkills;

import java.io.IOException;
import java.util.Map;

/** Three brokers, numbered from 1, with one topic. Only {@link #send} is thread-safe. */
interface ClusterUnderTest extends AutoCloseable {
    String TOPIC = "kills";

    String name();

    /** Starts the brokers and creates the topic with replication factor 3. */
    void start(int partitions) throws IOException;

    /**
     * Sends a record with acks=all and waits for the acknowledgement. All threads share one producer with otherwise
     * default settings, including retries.
     *
     * @throws IOException if the send fails permanently
     */
    void send(int partition, byte[] value) throws IOException, InterruptedException;

    /** Returns the leader of each partition that has one. */
    Map<Integer, Integer> leaders() throws IOException;

    /** The active controller, or -1. */
    int controller() throws IOException;

    /** {@code kill -9}. */
    void kill(int broker) throws IOException;

    void restart(int broker) throws IOException;

    /** SIGSTOP. */
    void freeze(int broker) throws IOException;

    /** SIGCONT. */
    void thaw(int broker) throws IOException;

    /** Waits until the broker has caught up and all replicas are in sync. */
    void awaitRecovery(int broker) throws IOException;

    @Override
    void close() throws IOException;
}
