package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.SerializationException;
import java.io.Closeable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Publishes records; implemented by {@link BalsaProducer}. Thread-safe. Methods that block throw {@link
 * InterruptedClientException} if the thread is interrupted.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public interface Producer<K, V> extends Closeable {
    /** Sends a record without a callback, so that a failure is logged; see {@link #send(ProducerRecord, Callback)}. */
    default Future<RecordMetadata> send(ProducerRecord<K, V> record) {
        return send(record, null);
    }

    /**
     * Appends a record to its partition's batch for asynchronous sending. Blocks for up to {@code max.block.ms} while
     * metadata is missing or {@code buffer.memory} is full. Inside a callback it waits at most three seconds for
     * metadata, and never for memory.
     *
     * <p>Delivery failures, including illegal topic names, oversized records and timeouts, are reported as a {@link
     * BalsaException} through both the future and the callback.
     *
     * @throws SerializationException if the key or value cannot be serialized
     * @throws IllegalArgumentException if the partitioner returns an invalid partition
     * @throws IllegalStateException after {@link #close}
     * @throws BalsaException after a fatal error: the producer was fenced or the cluster id changed
     */
    Future<RecordMetadata> send(ProducerRecord<K, V> record, @Nullable Callback callback);

    /**
     * Sends all buffered records immediately and blocks until all previously sent records have succeeded or failed.
     *
     * @throws IllegalStateException if called from a callback, which would deadlock
     */
    void flush();

    /**
     * Returns a topic's partitions from cached metadata, waiting up to {@code max.block.ms} if there is none.
     *
     * @throws InvalidTopicException if the name is illegal
     * @throws ClientTimeoutException if the topic does not exist or no broker responds
     */
    List<PartitionInfo> partitionsFor(String topic);

    /**
     * Returns a snapshot of the metrics, named as in Kafka where an equivalent exists.
     *
     * <p>Totals, averages and maxima cover the producer's lifetime. Sizes are in bytes and times in milliseconds,
     * except for {@code ns} metrics and {@code metadata-age} (seconds). {@code record-duplicate-total} counts records
     * that the broker deduplicated, {@code byte-total} is measured after compression, and {@code compression-rate-avg}
     * is compressed over uncompressed size.
     *
     * <p>Cheap and usable after {@link #close}.
     */
    Map<String, Double> metrics();

    /** Waits for all sent records to complete, which {@code delivery.timeout.ms} bounds, then closes. */
    @Override
    void close();

    /**
     * Waits up to the timeout for sent records to complete, fails the rest, and closes the producer with its
     * serializers and partitioner. Inside a callback the timeout counts as zero.
     *
     * @throws IllegalArgumentException if the timeout is negative
     */
    void close(Duration timeout);
}
