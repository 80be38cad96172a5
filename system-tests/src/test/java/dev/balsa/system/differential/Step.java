package dev.balsa.system.differential;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One client call, or the shortest series of calls whose outcome does not depend on timing. */
public sealed interface Step {
    record Partition(String topic, int index) {
        @Override
        public String toString() {
            return topic + "-" + index;
        }
    }

    /** A key, value or header value: {@code size} bytes derived from {@code seed}. */
    record Payload(int seed, int size, boolean compressible) {
        /** Values of this size are rejected by the consumer's deserializer. */
        public static final int UNDESERIALIZABLE_SIZE = 13;

        @Override
        public String toString() {
            return size + (compressible ? " equal" : " random") + " bytes #" + seed;
        }
    }

    record MessageHeader(String key, @Nullable Payload value) {}

    /** A timestamp from {@link #AHEAD} on means that many milliseconds beyond {@code AHEAD} after the current time. */
    record Message(
            @Nullable String topic,
            @Nullable Integer partition,
            @Nullable Long timestamp,
            @Nullable Payload key,
            @Nullable Payload value,
            @Nullable List<MessageHeader> headers) {
        public static final long AHEAD = 1_000_000_000;
    }

    record Offset(long offset, @Nullable String metadata) {}

    /** How {@link Send} waits for its records. */
    enum Completion {
        GET,
        FLUSH,
        CLOSE
    }

    /** Closes the current producer, if any, and creates one. */
    record OpenProducer(Map<String, String> options) implements Step {}

    record Send(List<Message> messages, Completion completion) implements Step {}

    /** Uses a producer of its own with a short {@code max.block.ms}, which other steps cannot afford. */
    record SendToMissing(Partition partition) implements Step {}

    record ProducerPartitionsFor(@Nullable String topic) implements Step {}

    record Flush() implements Step {}

    record CloseProducer(long timeoutMs) implements Step {}

    /** Closes the current consumer, if any, and creates one. */
    record OpenConsumer(Map<String, String> options) implements Step {}

    record Assign(@Nullable List<Partition> partitions) implements Step {}

    record Subscribe(@Nullable List<@Nullable String> topics) implements Step {}

    record SubscribePattern(@Nullable String pattern) implements Step {}

    record Unsubscribe() implements Step {}

    /** Calls {@code assignment}, {@code subscription} and {@code paused}. */
    record Describe() implements Step {}

    /** Polls until the assignment is complete and all partitions that are not paused have been read to the end. */
    record PollToEnd() implements Step {}

    /** A single poll, for states in which it fails. */
    record PollOnce(long timeoutMs) implements Step {}

    record Seek(Partition partition, long offset) implements Step {}

    record SeekToBeginning(@Nullable List<Partition> partitions) implements Step {}

    record SeekToEnd(@Nullable List<Partition> partitions) implements Step {}

    /** Asks for all positions, because asking for one starts background lookups of the others. */
    record Positions() implements Step {}

    record Position(Partition partition) implements Step {}

    record Pause(List<Partition> partitions) implements Step {}

    record Resume(List<Partition> partitions) implements Step {}

    /** @param offsets null for the current positions */
    record CommitSync(@Nullable Map<Partition, Offset> offsets) implements Step {}

    /**
     * Commits and waits for the callback.
     *
     * @param offsets null for the current positions
     */
    record CommitAsync(@Nullable Map<Partition, Offset> offsets) implements Step {}

    record Committed(List<Partition> partitions) implements Step {}

    record OffsetsForTimes(Map<Partition, Long> timestamps) implements Step {}

    record BeginningOffsets(List<Partition> partitions) implements Step {}

    record EndOffsets(List<Partition> partitions) implements Step {}

    /** Calls {@code endOffsets} with a short timeout. */
    record EndOffsetOfMissing(Partition partition) implements Step {}

    /** Calls {@code commitSync} with a timeout that a test can afford to wait for. */
    record CommitToMissing(Partition partition) implements Step {}

    /** Calls {@code endOffsets}, which updates the end offset that the consumer knows, then {@code currentLag}. */
    record CurrentLag(Partition partition) implements Step {}

    record ConsumerPartitionsFor(String topic) implements Step {}

    record ListTopics(String prefix) implements Step {}

    record GroupMetadata() implements Step {}

    record Wakeup() implements Step {}

    record CloseConsumer() implements Step {}

    record CreateTopic(String topic, int partitions, Map<String, String> options) implements Step {}

    record AddPartitions(String topic, int total) implements Step {}

    record DeleteRecords(Partition partition, long beforeOffset) implements Step {}
}
