package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.InterruptedClientException;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.TopicPartition;
import java.io.Closeable;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The operations of {@link BalsaConsumer}, with the names and signatures of Kafka's interface of the same name.
 *
 * <p>Calls without a timeout use {@code default.api.timeout.ms}. A negative timeout causes {@link
 * IllegalArgumentException}, and one of any length is safe.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public interface Consumer<K, V> extends Closeable {
    /** Subscribes without a listener; see {@link #subscribe(Collection, ConsumerRebalanceListener)}. */
    void subscribe(Collection<String> topics);

    /**
     * Replaces the subscription. The consumer joins its group on the next poll, without stopping other members. Topics
     * need not exist yet. An empty collection is equivalent to {@link #unsubscribe}.
     *
     * @throws IllegalStateException if a manual assignment or pattern subscription is active
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    void subscribe(Collection<String> topics, ConsumerRebalanceListener listener);

    /** Subscribes without a listener; see {@link #subscribe(Pattern, ConsumerRebalanceListener)}. */
    void subscribe(Pattern pattern);

    /**
     * Subscribes to all current and future non-internal topics whose full name matches. The consumer lists the topics
     * every 5 s, or every {@code metadata.max.age.ms} if that is shorter, while it polls.
     *
     * @throws IllegalStateException if a manual assignment or topic subscription is active
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    void subscribe(Pattern pattern, ConsumerRebalanceListener listener);

    /** Subscribes without a listener; see {@link #subscribe(SubscriptionPattern, ConsumerRebalanceListener)}. */
    void subscribe(SubscriptionPattern pattern);

    /**
     * Subscribes to all current and future non-internal topics whose full name matches. The coordinator evaluates the
     * pattern, and assigns a new topic as soon as it exists. If the pattern is invalid, {@code poll} throws.
     *
     * @throws IllegalStateException if a manual assignment or topic subscription is active
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    void subscribe(SubscriptionPattern pattern, ConsumerRebalanceListener listener);

    /**
     * Returns the subscribed topics: the names, the matches of a {@link Pattern} as of the last poll, or the assigned
     * topics of a {@link SubscriptionPattern}.
     */
    Set<String> subscription();

    /**
     * Replaces the manual assignment, without joining a group. Retained partitions keep their positions. New ones start
     * at the offset committed for {@code group.id}, if any, and otherwise follow {@code auto.offset.reset}.
     *
     * @throws IllegalStateException if a subscription is active; call {@link #unsubscribe} first
     */
    void assign(Collection<TopicPartition> partitions);

    /** Returns the partitions that were assigned by hand or by the group; empty until the first rebalance completes. */
    Set<TopicPartition> assignment();

    /**
     * Clears the subscription or assignment and leaves the group, even as a static member. Waits for pending commits,
     * but does not commit automatically.
     */
    void unsubscribe();

    /**
     * Returns up to {@code max.poll.records} records, waiting up to the timeout if none are buffered. Rebalance
     * listeners and commit callbacks run first. With {@code read_committed}, returns early, possibly without records,
     * if a position has passed aborted records.
     *
     * @throws WakeupException if {@link #wakeup} was called
     * @throws NoOffsetForPartitionException if there is no committed offset and {@code auto.offset.reset} is {@code
     *     none}
     * @throws OffsetOutOfRangeException if the position is not in the log and {@code auto.offset.reset} is {@code none}
     * @throws FencedInstanceIdException if another process has joined with this {@code group.instance.id}
     * @throws BalsaException on a non-retriable fetch or membership error; earlier polls have returned the preceding
     *     records
     * @throws IllegalStateException if there is no subscription or assignment, or if called from a listener
     */
    ConsumerRecords<K, V> poll(Duration timeout);

    /** Commits all positions: everything that poll has returned; see {@link #commitSync(Map, Duration)}. */
    void commitSync();

    /** Commits all positions; see {@link #commitSync(Map, Duration)}. */
    void commitSync(Duration timeout);

    /** Commits these offsets; see {@link #commitSync(Map, Duration)}. */
    void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets);

    /**
     * Commits offsets and blocks until they are durable on a majority of the coordinator's replicas, retrying until the
     * timeout. Callbacks of earlier commits run before it returns.
     *
     * @param offsets the offset of the next record to read, per partition
     * @throws CommitFailedException if this consumer has lost its membership or a partition; not retriable
     * @throws FencedInstanceIdException if another process has joined with this {@code group.instance.id}
     * @throws ClientTimeoutException on timeout; the commit may still have succeeded
     * @throws InvalidGroupIdException if {@code group.id} is not set
     * @throws WakeupException if {@link #wakeup} was called; the commit is not cancelled
     */
    void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout);

    /** Commits all positions asynchronously, ignoring the result. */
    void commitAsync();

    /** Commits all positions asynchronously; see {@link #commitAsync(Map, OffsetCommitCallback)}. */
    void commitAsync(@Nullable OffsetCommitCallback callback);

    /**
     * Commits offsets asynchronously. Failures are not retried, since a later commit may have succeeded.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, @Nullable OffsetCommitCallback callback);

    /** Returns the committed offsets; see {@link #committed(Set, Duration)}. */
    Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Set<TopicPartition> partitions);

    /**
     * Returns the committed offsets, with null for partitions that have none. Reflects all acknowledged commits, and
     * waits while a transaction has an offset pending.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     * @throws ClientTimeoutException on timeout
     */
    Map<TopicPartition, @Nullable OffsetAndMetadata> committed(Set<TopicPartition> partitions, Duration timeout);

    /**
     * Sets the offset of the next record to return.
     *
     * @throws IllegalArgumentException if the offset is negative
     * @throws IllegalStateException if the partition is not assigned
     */
    void seek(TopicPartition partition, long offset);

    /** Sets the offset of the next record to return, ignoring the metadata. */
    void seek(TopicPartition partition, OffsetAndMetadata offset);

    /**
     * Seeks to the log start offset, resolved lazily by the next poll. An empty collection means all assigned
     * partitions.
     */
    void seekToBeginning(Collection<TopicPartition> partitions);

    /** Seeks to the end offset, resolved lazily by the next poll. An empty collection means all assigned partitions. */
    void seekToEnd(Collection<TopicPartition> partitions);

    /** Returns the offset of the next record to be polled, blocking until it is known. */
    long position(TopicPartition partition);

    /**
     * Returns the offset of the next record to be polled.
     *
     * @throws IllegalStateException if the partition is not assigned
     * @throws ClientTimeoutException on timeout
     */
    long position(TopicPartition partition, Duration timeout);

    /**
     * Returns an assigned partition's lag in records as of the last fetch response or {@code endOffsets} call. If there
     * was none, returns empty and looks the end offset up during the next poll. For a whole group, see
     * {@code balsa group lag}.
     */
    OptionalLong currentLag(TopicPartition partition);

    /** Returns the log start offset of each partition. */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions);

    /** Returns the log start offset of each partition. */
    Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions, Duration timeout);

    /** Returns the high watermark of each partition; with {@code read_committed}, the last stable offset. */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

    /** Returns the high watermark of each partition; with {@code read_committed}, the last stable offset. */
    Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions, Duration timeout);

    /** Describes a topic's partitions; see {@link #partitionsFor(String, Duration)}. */
    List<PartitionInfo> partitionsFor(String topic);

    /**
     * Asks a broker for a topic's partitions. Returns an empty list if the topic does not exist, and does not create
     * it.
     *
     * @throws ClientTimeoutException on timeout
     */
    List<PartitionInfo> partitionsFor(String topic, Duration timeout);

    /** Describes all topics; see {@link #listTopics(Duration)}. */
    Map<String, List<PartitionInfo>> listTopics();

    /**
     * Asks a broker for the partitions of all non-internal topics.
     *
     * @throws ClientTimeoutException on timeout
     */
    Map<String, List<PartitionInfo>> listTopics(Duration timeout);

    /** Looks up offsets by timestamp; see {@link #offsetsForTimes(Map, Duration)}. */
    Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(Map<TopicPartition, Long> timestampsMs);

    /**
     * Finds the first record at or after the given timestamp in each partition.
     *
     * @param timestampsMs non-negative epoch milliseconds
     * @return a map with null for partitions without such a record
     */
    Map<TopicPartition, @Nullable OffsetAndTimestamp> offsetsForTimes(
            Map<TopicPartition, Long> timestampsMs, Duration timeout);

    /** Suspends consumption of these partitions until {@link #resume}. Buffered records are kept. */
    void pause(Collection<TopicPartition> partitions);

    /** Lets later polls return records of these assigned partitions again. Has no effect on one that is not paused. */
    void resume(Collection<TopicPartition> partitions);

    /** Returns the assigned partitions that are {@linkplain #pause paused}. */
    Set<TopicPartition> paused();

    /**
     * Returns this consumer's identity in its group.
     *
     * @throws InvalidGroupIdException if {@code group.id} is not set
     */
    ConsumerGroupMetadata groupMetadata();

    /**
     * Returns a snapshot of the metrics, named as in Kafka where an equivalent exists. Totals, averages and maxima
     * cover the consumer's lifetime, except {@code records-lag-max}, the largest current partition lag. Times are in
     * milliseconds, sizes in bytes.
     *
     * <p>Cheap, thread-safe and usable after {@link #close}.
     */
    Map<String, Double> metrics();

    /**
     * Aborts the current or next blocking call with {@link WakeupException}, but never {@code close}, {@code
     * unsubscribe} or a call from a rebalance listener. Thread-safe.
     */
    void wakeup();

    /** Has no effect, as with Kafka's consumer protocol (KIP-848): only the coordinator starts a rebalance. */
    default void enforceRebalance() {}

    /** Has no effect; see {@link #enforceRebalance()}. */
    default void enforceRebalance(@Nullable String reason) {}

    /** Closes within 30 s; see {@link #close(Duration)}. */
    @Override
    void close();

    /**
     * Closes the consumer: auto-commits if enabled, completes in-flight commits and their callbacks, revokes the
     * partitions and leaves the group. A static member keeps its partitions for the session timeout. Work unfinished at
     * the timeout is abandoned. Idempotent.
     *
     * @throws InterruptedClientException if the thread is interrupted; the consumer is still closed
     */
    void close(Duration timeout);

    /** Like {@link #close(Duration)}, with a choice of whether to leave the group (KIP-1092). */
    void close(CloseOptions options);
}
