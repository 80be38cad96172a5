package dev.balsa.bench.density;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Three brokers of one system or build, numbered from 1, with that system's Java clients. */
interface Subject extends AutoCloseable {
    int BROKERS = 3;

    /** A consumer of all partitions of one topic, from their beginning. Not thread-safe. */
    interface Reader extends AutoCloseable {
        void poll(Duration timeout, Visitor visitor);

        @Override
        void close();
    }

    interface Visitor {
        void onRecord(int partition, long offset, byte[] value);
    }

    void start() throws IOException;

    /** The directory that holds the files of all brokers. */
    Path directory();

    List<Long> pids() throws IOException;

    /** Creates a topic with three replicas and waits until every partition has a leader. */
    void createTopic(String name, int partitions) throws IOException;

    /** Sends with acks=all and otherwise default settings; {@code done} receives null or the final failure. */
    void send(String topic, int partition, byte[] value, Consumer<@Nullable Exception> done);

    Reader read(String topic, int partitions);

    /** {@code kill -9}. */
    void kill(int broker) throws IOException;

    @Override
    void close() throws IOException;
}
