package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.common.net.Backoff;
import dev.balsa.mirror.Source.Bounds;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.Reason;
import org.jspecify.annotations.Nullable;

/**
 * What the process knows about one partition. It is <em>positioned</em> from the moment that {@link PositionFinder} has
 * compared the copy's end with the source until the next doubt. Only then is anything written to it.
 */
final class PartitionState implements Comparable<PartitionState> {
    private final TopicState topic;
    private final TopicPartition name;
    private final MirrorSettings.Tuning tuning;
    private final TombstoneHorizon horizon;

    private int generation;
    private boolean isPositioned;
    private int verifiedEpoch;
    private long startOffset;
    private long endOffset = -1;
    private long readOffset;
    private long resumeOffset;
    private Bounds source = new Bounds(0, -1, -1, -1);
    private long observedAtMs;

    private @Nullable MirrorException failure;
    private long failedAtMs;
    private int failures;
    private boolean hasFailedWhileCopying;
    private long retryAtMs = Long.MIN_VALUE;
    private @Nullable Long suspectedAtMs;
    private @Nullable String stall;
    private @Nullable String stopCause;
    private @Nullable String divergence;

    PartitionState(TopicState topic, int partition, MirrorSettings.Tuning tuning) {
        this.topic = topic;
        this.name = new TopicPartition(topic.name(), partition);
        this.tuning = tuning;
        this.horizon = new TombstoneHorizon(topic.mirror().getLink().getSyncedAtMs());
    }

    TopicState topic() {
        return topic;
    }

    TopicPartition name() {
        return name;
    }

    dev.balsa.proto.v1.TopicPartition target() {
        return PartitionMessages.toProto(name);
    }

    TombstoneHorizon horizon() {
        return horizon;
    }

    /** Changes whenever the partition gains or loses its position. */
    int generation() {
        return generation;
    }

    /** Returns whether work that began in this generation is still valid. */
    boolean isCurrent(int startedIn) {
        return isPositioned() && generation == startedIn;
    }

    boolean isPositioned() {
        return isPositioned && topic.isActive();
    }

    boolean needsPosition(long nowMs) {
        return !isPositioned && stopCause == null && topic.lossCause() == null && nowMs >= retryAtMs;
    }

    /** Returns the source's leader epoch before the comparison. A later leader may have another log. */
    int verifiedEpoch() {
        return verifiedEpoch;
    }

    /** Returns the copy's log start offset. */
    long startOffset() {
        return startOffset;
    }

    /** Returns the copy's acknowledged end, or -1. */
    long endOffset() {
        return endOffset;
    }

    /** Returns where a reader starts: at the copy's end, or after a gap that was accepted. */
    long resumeOffset() {
        return resumeOffset;
    }

    /** Returns the offset at which the next batch begins. */
    long readOffset() {
        return readOffset;
    }

    /** Returns the source's last known offsets. */
    Bounds source() {
        return source;
    }

    /** Returns the end at the promotion, or -1. */
    long promotedEndOffset() {
        MirrorLink link = topic.mirror().getLink();
        return name.partition() < link.getPromotedEndOffsetsCount() ? link.getPromotedEndOffsets(name.partition()) : -1;
    }

    /** Returns whether the copy has yet to reach the source's end as of its creation. */
    boolean isInFirstCopy() {
        MirrorLink link = topic.mirror().getLink();
        return name.partition() < link.getFirstCopyEndOffsetsCount()
                && endOffset < link.getFirstCopyEndOffsets(name.partition());
    }

    /** Returns whether the copy has everything that the source had with these offsets. */
    boolean hasReached(Bounds bounds) {
        return isPositioned() && endOffset >= bounds.endOffset() && verifiedEpoch >= bounds.epoch();
    }

    void onSource(Bounds bounds, long nowMs) {
        source = bounds;
        observedAtMs = nowMs;
    }

    void onCopyStart(long offset) {
        startOffset = offset;
    }

    void onCopyEnd(long offset) {
        if (offset != endOffset) {
            endOffset = offset;
            stall = null;
            suspectedAtMs = null;
            clearFailure();
        }
    }

    /** Lets copying continue at the copy's end. A failed read or write stays visible until one succeeds. */
    void position(Bounds checked) {
        generation++;
        isPositioned = stopCause == null;
        verifiedEpoch = checked.epoch();
        resumeOffset = Math.max(endOffset, checked.startOffset());
        readOffset = endOffset;
        suspectedAtMs = null;
        if (!hasFailedWhileCopying || endOffset >= source.stableOffset()) {
            clearFailure();
        }
    }

    private void clearFailure() {
        failure = null;
        failures = 0;
        hasFailedWhileCopying = false;
    }

    void onRead(long nextOffset) {
        readOffset = nextOffset;
    }

    /** @param cause why the partition does not advance although nothing fails; null if it does */
    void onStall(@Nullable String cause) {
        stall = cause;
    }

    /** Discards the position and the batches that were read from it. */
    void reset() {
        generation++;
        isPositioned = false;
    }

    /** Discards the position, and finds it again after a backoff. */
    void fail(MirrorException cause, long nowMs) {
        hasFailedWhileCopying |= isPositioned;
        reset();
        suspectedAtMs = null;
        retryAtMs = nowMs + Backoff.exponential(50, tuning.intervalMs(), ++failures);
        // Another mirror, or an earlier attempt, has written these offsets.
        if (cause.reason() != Reason.REASON_END_OFFSET_MISMATCH) {
            failedAtMs = failure == null || failure.kind() != cause.kind() ? nowMs : failedAtMs;
            failure = cause;
        }
    }

    /** Fails, and returns whether every check during the grace period has found a cause at the same end of the copy. */
    boolean suspect(String cause, long nowMs, long graceMs) {
        long sinceMs = suspectedAtMs == null ? nowMs : suspectedAtMs;
        fail(MirrorException.unavailable("checking whether " + cause), nowMs);
        suspectedAtMs = sinceMs;
        return nowMs - sinceMs >= graceMs;
    }

    /** Stops the partition because both sides have different records. */
    void stopAsDiverged(String difference) {
        divergence = difference;
        // A forced recovery of the copy can lose a promotion, after which the further records are those of clients.
        stop(difference + "; " + topic.remedy()
                + ", or if applications write to the copy, keep it with `balsa mirror promote --force --topics "
                + topic.name() + "`");
    }

    /** Describes a source that ends before the copy. */
    String lostTail() {
        return "the logs have diverged: the source has lost its tail, and ends at offset " + source.endOffset()
                + " before the copy's " + endOffset;
    }

    /** Returns the difference that this process has found, or null. */
    @Nullable
    String divergence() {
        return divergence;
    }

    /** Stops the partition for the life of this process or of the copy. */
    void stop(String cause) {
        reset();
        stopCause = cause;
    }

    /** Returns the state of a partition that is not promoted. */
    MirrorPartition report(long nowMs) {
        String cause = cause(nowMs);
        // A rejected request is retried nevertheless, so that a granted right takes effect.
        boolean isRejected = failure != null
                && failure.kind() != MirrorException.Kind.UNAVAILABLE
                && nowMs - failedAtMs >= tuning.stallMs();
        boolean isStopped = stopCause != null || !topic.isActive() || isRejected;
        return MirrorPartition.newBuilder()
                .setState(
                        cause == null
                                ? MirrorState.MIRROR_STATE_COPYING
                                : isStopped ? MirrorState.MIRROR_STATE_STOPPED : MirrorState.MIRROR_STATE_WAITING)
                .setDetail(cause == null ? "" : cause)
                .setEndOffset(endOffset)
                .setSourceEndOffset(isPositioned ? Math.max(readOffset, source.endOffset()) : source.endOffset())
                .build();
    }

    private @Nullable String cause(long nowMs) {
        if (topic.lossCause() != null) {
            return topic.lossCause();
        } else if (stopCause != null) {
            return stopCause;
        } else if (failure != null) {
            return failure.getMessage();
        } else if (!isPositioned && (failures == 0 || source.endOffset() < 0)) {
            return "the mirror is comparing the copy's end with the source";
        } else if (nowMs - observedAtMs > tuning.stallMs() + tuning.intervalMs()) {
            return "the source's offsets are out of date; check the connections to both clusters";
        } else if (topic.isSourceCompacted() && horizon.awaitsFirstAudit()) {
            return "the mirror is comparing all keys, because the source may have removed a tombstone";
        }
        return stall;
    }

    @Override
    public int compareTo(PartitionState other) {
        return name.compareTo(other.name);
    }

    @Override
    public String toString() {
        return name.toString();
    }
}
