package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.CompactionLoad;
import dev.balsa.chaos.workload.Rollbacks;
import dev.balsa.client.TopicPartition;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Checks that an acknowledged record of one partition disappears only if the topic's options and the true time allow
 * it.
 *
 * <p>Options apply from their request until a later change is acknowledged. What they allowed to delete by then may
 * still be deleted afterwards. A change without an acknowledgement counts once any broker's metadata has it.
 */
final class RetentionOracle {

    /** Upper bounds on the stored size, including a segment header and control entries for each batch. */
    private static final long RECORD_BYTES = 230;

    private static final long BATCH_BYTES = 400;
    private static final long OTHER_BYTES = 2 << 10;
    private static final long NEVER = Long.MAX_VALUE;

    /** A batch that may be in the log. Its records have the same key. */
    static final class Write {
        private final String key;
        private final long[] values;
        private final long invokedMs;

        /** -1 unless acknowledged. */
        private long baseOffset = -1;

        private Write(String key, long[] values, long invokedMs) {
            this.key = key;
            this.values = values;
            this.invokedMs = invokedMs;
        }
    }

    private static final class Version {
        private final RetentionOptions options;
        private final long invokedMs;
        private long committedByMs = NEVER;
        private long supersededMs = NEVER;

        Version(RetentionOptions options, long invokedMs) {
            this.options = options;
            this.invokedMs = invokedMs;
        }
    }

    private final String topic;
    private final LongSupplier nowMs;
    private final LongSupplier clockErrorMs;
    private final Rollbacks rollbacks;
    private final Coverage coverage;
    private final List<Version> versions = new ArrayList<>();
    private final List<Write> writes = new ArrayList<>();

    /** The acknowledged records that no read has missed yet, by offset. */
    private final NavigableMap<Long, Write> present = new TreeMap<>();

    private long endOffset;

    /** An operator has asked to delete the records below this offset. */
    private long deletedOffset;

    private long deletedUntilMs = -1;

    private long sparedOffset;
    private boolean isDiscardPending;

    /**
     * @param nowMs the true time
     * @param clockErrorMs see {@link ClockErrors#boundMs}
     */
    RetentionOracle(
            String topic, LongSupplier nowMs, LongSupplier clockErrorMs, Rollbacks rollbacks, Coverage coverage) {
        this.topic = topic;
        this.nowMs = nowMs;
        this.clockErrorMs = clockErrorMs;
        this.rollbacks = rollbacks;
        this.coverage = coverage;
    }

    static RetentionOracle of(String topic, SimulatedCluster cluster) {
        return new RetentionOracle(
                topic,
                cluster.world()::nowMs,
                cluster.clocks()::boundMs,
                cluster.main().rollbacks(),
                cluster.world().coverage());
    }

    String topic() {
        return topic;
    }

    int nextVersion() {
        return versions.size();
    }

    /** Returns the offset after the last acknowledged record. */
    long endOffset() {
        return endOffset;
    }

    void onChangeInvoked(RetentionOptions options) {
        versions.add(new Version(options, nowMs.getAsLong()));
    }

    /** Reports that a broker's metadata has this version. */
    void onChangeCommitted(int version) {
        Version committed = versions.get(version);
        committed.committedByMs = Math.min(committed.committedByMs, nowMs.getAsLong());
    }

    void onChangeAcknowledged(int version) {
        onChangeCommitted(version);
        if (coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.isActive())) {
            return;
        }
        for (Version earlier : versions) {
            if (earlier.committedByMs < versions.get(version).invokedMs) {
                earlier.supersededMs = Math.min(earlier.supersededMs, nowMs.getAsLong());
            }
        }
    }

    void onDeletionInvoked(long beforeOffset) {
        deletedOffset = Math.max(deletedOffset, beforeOffset);
    }

    /** From the request that disables tiering until it is enabled again, any record that was sent may be deleted. */
    void setDiscardingTieredRecords(boolean isDiscarding) {
        deletedUntilMs = isDiscarding ? NEVER : Math.min(deletedUntilMs, nowMs.getAsLong());
    }

    /** Reports whether the options tell the partition to delete tiered records that it may still have. */
    void setDiscardPending(boolean isPending) {
        isDiscardPending = isPending;
    }

    /** Reports that the options change again before the partition has deleted those records. */
    void onDiscardInterrupted() {
        sparedOffset = endOffset;
        isDiscardPending = false;
    }

    /** A backup may have options that delete the records below this offset, although the partition has not. */
    long discardableOffset() {
        return isDiscardPending ? Long.MAX_VALUE : sparedOffset;
    }

    Write onWriteInvoked(String key, long[] values) {
        Write write = new Write(key, values, nowMs.getAsLong());
        writes.add(write);
        return write;
    }

    void onWriteRejected(Write write) {
        writes.remove(write);
    }

    void onWriteAcknowledged(Write write, long baseOffset) {
        if (coverage.allows(Allowance.ROLLED_BACK_OPERATION, rollbacks.isActive())) {
            return;
        }
        write.baseOffset = baseOffset;
        endOffset = Math.max(endOffset, baseOffset + write.values.length);
        for (int i = 0; i < write.values.length; i++) {
            if (present.put(baseOffset + i, write) != null) {
                throw violation(baseOffset + i, "was acknowledged twice");
            }
        }
    }

    /**
     * Checks a read that covered the offsets from {@code fromOffset} up to {@code toOffset}, exclusive.
     *
     * @param values the returned values by offset
     */
    void onRead(long fromOffset, long toOffset, Map<Long, Long> values) {
        present.subMap(fromOffset, Math.max(fromOffset, toOffset)).entrySet().removeIf(entry -> {
            long offset = entry.getKey();
            Write write = entry.getValue();
            Long value = values.get(offset);
            boolean isDeleted = offset < deletedOffset
                    || write.invokedMs <= deletedUntilMs
                    || rollbacks.isDeletedAgain(new TopicPartition(topic, 0), offset);
            coverage.count(Invariant.RETENTION);
            if (value == null && !isDeleted && !mayBeGone(write, offset)) {
                throw violation(
                        offset,
                        "was sent at " + write.invokedMs + " ms and is gone at " + nowMs.getAsLong()
                                + " ms, which none of these options allow: " + describeVersions(write));
            }
            if (value != null && value != write.values[(int) (offset - write.baseOffset)]) {
                throw violation(offset, "has the value " + value + " of another write");
            }
            return value == null;
        });
    }

    private boolean mayBeGone(Write write, long offset) {
        LongPredicate isDue = errorMs -> versions.stream().anyMatch(version -> allows(version, write, offset, errorMs));
        long toleranceMs = CompactionLoad.CLOCK_TOLERANCE_MS;
        return isDue.test(0)
                || coverage.allows(Allowance.EXPIRY_WITHIN_TOLERANCE, isDue.test(toleranceMs))
                || coverage.allows(
                        Allowance.EXPIRY_BY_WRONG_MAJORITY, isDue.test(toleranceMs + clockErrorMs.getAsLong()));
    }

    private boolean allows(Version version, Write write, long offset, long errorMs) {
        long untilMs = Math.min(nowMs.getAsLong(), version.supersededMs);
        if (version.committedByMs == NEVER || write.invokedMs > untilMs) {
            return false;
        }
        RetentionOptions options = version.options;
        long maxAgeMs = untilMs - write.invokedMs + errorMs;
        List<Write> later = writes.stream()
                .filter(other -> other.invokedMs <= untilMs && (other.baseOffset < 0 || other.baseOffset > offset))
                .toList();
        long laterBytes = later.stream()
                .mapToLong(other -> BATCH_BYTES + RECORD_BYTES * other.values.length)
                .sum();
        boolean isExpired = options.retentionMs() >= 0 && maxAgeMs >= options.retentionMs();
        boolean isExcess = options.retentionBytes() >= 0 && laterBytes + OTHER_BYTES >= options.retentionBytes();
        boolean isSuperseded = offset < write.baseOffset + write.values.length - 1
                || later.stream().anyMatch(other -> other.key.equals(write.key));
        return (options.deletes() && (isExpired || isExcess))
                || (options.compacts() && isSuperseded && maxAgeMs >= options.compactionLagMs());
    }

    private List<String> describeVersions(Write write) {
        return versions.stream()
                .filter(version -> version.committedByMs != NEVER && version.supersededMs >= write.invokedMs)
                .map(version -> version.options
                        + (version.supersededMs == NEVER ? "" : " until " + version.supersededMs + " ms"))
                .toList();
    }

    private InvariantViolation violation(long offset, String what) {
        return Invariant.RETENTION.violation("The record at offset " + offset + " of " + topic + " " + what);
    }
}
