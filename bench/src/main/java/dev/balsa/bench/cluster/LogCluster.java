package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Machine;
import java.io.IOException;
import java.util.List;
import java.util.function.IntPredicate;

/** Balsa or Kafka: a cluster whose leaders can be found and killed. */
public interface LogCluster extends Cluster {
    /** Returns the system's own client. */
    Client client();

    /** Whether acknowledged records may still await writeback, which would slow the next measurement. */
    default boolean leavesDirtyPages() {
        return client() == Client.KAFKA;
    }

    /** Returns the leader of each partition, in order; -1 if it has none. */
    List<Integer> leaders(String topic) throws Exception;

    /** Returns the active controller, or -1. */
    int controller() throws Exception;

    /**
     * Counts the elections so far, including those of internal topics.
     *
     * @param isCounted selects running brokers. Balsa counts their candidacies since they started. Kafka has only a
     *     count for the cluster, and waits until every leader responds.
     */
    Elections elections(IntPredicate isCounted) throws Exception;

    /** Asks for Balsa's health report or for Kafka's list of brokers, and waits for the response. */
    void describe() throws Exception;

    ProcessHandle process(int broker) throws IOException;

    /** Starts a broker that has exited, and returns at once. */
    void restart(int broker) throws IOException;

    /** Waits until the broker has caught up and all replicas of the topic are in sync. */
    void awaitRecovery(int broker, String topic) throws Exception;

    /** Sends SIGKILL and waits for the process to exit. */
    default void kill(int broker) throws IOException {
        ProcessHandle process = process(broker);
        process.destroyForcibly();
        process.onExit().join();
    }

    /** @param name such as {@code STOP} */
    default void signal(String name, int broker) throws IOException {
        Machine.run("kill", "-" + name, Long.toString(process(broker).pid()));
    }

    /** Returns a producer of the system's own client with default settings, which include {@code acks=all}. */
    default Client.Producer producer() {
        return client().producer(clientOptions(client()));
    }
}
