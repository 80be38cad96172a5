package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.InvalidTxnTimeoutException;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.ProducerFencedException;
import dev.balsa.client.SerializationException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.TransactionAbortedException;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.FencedInstanceIdException;
import dev.balsa.client.consumer.OffsetAndMetadata;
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
 * <p>With {@code transactional.id}, every record belongs to a transaction (KIP-98), and one transaction is open at a
 * time. The transaction methods block for up to {@code max.block.ms}, must not be called from a callback, and throw:
 *
 * <ul>
 *   <li>{@link IllegalStateException} in the wrong state or without {@code transactional.id}. The call has no effect.
 *   <li>{@link TransactionAbortableException} if the transaction cannot commit. Abort it and continue.
 *   <li>{@link ClientTimeoutException} or {@link InterruptedClientException} if the outcome is not known yet. The
 *       operation continues; repeat the same call, or close the producer.
 *   <li>{@link ProducerFencedException} or another {@link BalsaException} after a fatal error. Close the producer.
 * </ul>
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
     * @throws IllegalStateException after {@link #close}, or if the producer is transactional and no transaction is
     *     open
     * @throws TransactionAbortableException if the open transaction has failed, for example because an earlier record
     *     has
     * @throws BalsaException after a fatal error: the producer was fenced or the cluster id changed
     */
    Future<RecordMetadata> send(ProducerRecord<K, V> record, @Nullable Callback callback);

    /**
     * Writes records as one atomic batch if the partition ends at the expected offset, and blocks until they are
     * committed. It always uses idempotence and acks=all, retries for up to {@code delivery.timeout.ms}, and is not
     * ordered with {@link #send}. After an interrupt, the outcome is unknown.
     *
     * @param records at least one, for this topic and no other partition; together at most {@code max.request.size}
     * @param expectedEndOffset the offset that the first record must get; 0 for a new partition
     * @return the offset after the last of the records
     * @throws EndOffsetMismatchException if the partition ends elsewhere; nothing was written
     * @throws BalsaException on any other failure, such as a topic that was recreated since this producer's first
     *     append. Unless {@link BalsaException#definitelyNotWritten}, the batch may still get the expected offset.
     * @throws IllegalStateException after {@link #close}, in a callback, or with {@code transactional.id}
     */
    long append(String topic, int partition, List<ProducerRecord<K, V>> records, long expectedEndOffset);

    /**
     * Fences earlier producers with the same {@code transactional.id} and aborts their open transaction. Call it once,
     * before the first transaction.
     *
     * @throws InvalidTxnTimeoutException if {@code transaction.timeout.ms} exceeds the brokers' limit
     */
    void initTransactions();

    /** Opens a transaction, without blocking. Its {@code transaction.timeout.ms} counts from its first write. */
    void beginTransaction();

    /**
     * Adds consumer offsets to the open transaction: they are committed if and only if it commits (KIP-447).
     *
     * @param offsets the next offsets to read, such as {@code ConsumerRecords.nextOffsets()}
     * @param groupMetadata from {@code consumer.groupMetadata()}, so that a member that lost its partitions is rejected
     * @throws CommitFailedException if the consumer no longer owns the partitions; abort the transaction
     * @throws FencedInstanceIdException if another consumer has taken over the {@code group.instance.id}; abort the
     *     transaction and close the consumer
     */
    void sendOffsetsToTransaction(Map<TopicPartition, OffsetAndMetadata> offsets, ConsumerGroupMetadata groupMetadata);

    /**
     * Sends the buffered records, waits for them, and commits. On return the commit is durable and all callbacks have
     * run; {@code read_committed} consumers see the records shortly after.
     *
     * @throws TransactionAbortableException if a record or an offset failed, or the transaction timed out
     */
    void commitTransaction();

    /**
     * Aborts the open transaction, also after it has timed out. Records that are not yet acknowledged fail with {@link
     * TransactionAbortedException}.
     */
    void abortTransaction();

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

    /**
     * Waits for all sent records to complete, which {@code delivery.timeout.ms} bounds, then closes. Aborts an open
     * transaction; see {@link #close(Duration)}.
     */
    @Override
    void close();

    /**
     * Waits up to the timeout for sent records to complete, fails the rest, and closes the producer with its
     * serializers and partitioner. Inside a callback the timeout counts as zero.
     *
     * <p>An open transaction is aborted. If its coordinator does not respond within the timeout or {@code
     * request.timeout.ms}, the transaction stays open until it times out.
     *
     * @throws IllegalArgumentException if the timeout is negative
     */
    void close(Duration timeout);
}
