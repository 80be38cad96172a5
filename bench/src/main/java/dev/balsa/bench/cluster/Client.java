package dev.balsa.bench.cluster;

import dev.balsa.cli.perf.BalsaSource;
import dev.balsa.cli.perf.RecordSource;
import dev.balsa.client.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The Java client library of Balsa or of Kafka. */
public enum Client {
    BALSA,
    KAFKA;

    /** The calls that both producers have in common. Sending is thread-safe. */
    public interface Producer extends AutoCloseable {
        /**
         * @param partition null to let the partitioner choose
         * @param done receives null, or the final failure
         */
        void send(
                String topic,
                @Nullable Integer partition,
                byte @Nullable [] key,
                byte[] value,
                Consumer<@Nullable Exception> done);

        default CompletableFuture<Void> send(String topic, int partition, byte[] value) {
            CompletableFuture<Void> acknowledged = new CompletableFuture<>();
            send(topic, partition, null, value, failure -> {
                if (failure == null) {
                    acknowledged.complete(null);
                } else {
                    acknowledged.completeExceptionally(failure);
                }
            });
            return acknowledged;
        }

        void beginTransaction();

        void commitTransaction();

        void close(Duration timeout);

        /** Abandons the records in flight. */
        @Override
        default void close() {
            close(Duration.ZERO);
        }
    }

    /** Returns a producer, which has initialized its transactions if the options have a {@code transactional.id}. */
    public Producer producer(Map<String, String> options) {
        return this == BALSA ? new BalsaProducerAdapter(options) : new KafkaProducerAdapter(options);
    }

    /** Returns a consumer of all partitions, from their end or their beginning. */
    public RecordSource source(Map<String, String> options, String topic, int partitions, boolean fromEnd) {
        return this == BALSA
                ? new BalsaSource(options, balsaPartitions(topic, partitions), fromEnd)
                : new KafkaSource(options, topic, partitions, fromEnd);
    }

    public static List<TopicPartition> balsaPartitions(String topic, int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }
}
