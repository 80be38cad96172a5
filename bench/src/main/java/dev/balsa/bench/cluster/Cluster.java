package dev.balsa.bench.cluster;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The brokers of one system on this machine, numbered from 1. They are killed on {@link #close} or JVM exit. */
public interface Cluster extends AutoCloseable {
    /** The size of a cluster, unless a scenario states otherwise. */
    int BROKERS = 3;

    /** Starts all brokers and waits until they serve clients. */
    void start() throws Exception;

    /** Returns the brokers' process ids, in the order of their numbers. All must be running. */
    List<Long> pids() throws IOException;

    /** Returns {@code bootstrap.servers} and any security options for this client. */
    Map<String, String> clientOptions(Client client);

    /** Creates a topic with a replica on every broker and waits until every partition has a leader. */
    void createTopic(String name, int partitions, Map<String, String> options) throws Exception;

    void deleteTopic(String name) throws Exception;

    @Override
    void close() throws IOException;
}
