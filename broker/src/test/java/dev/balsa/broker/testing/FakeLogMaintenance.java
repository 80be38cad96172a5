package dev.balsa.broker.testing;

import dev.balsa.log.replica.LogMaintenance;
import dev.balsa.log.retention.RetentionPlan;
import dev.balsa.log.retention.RetentionPolicy;
import dev.balsa.log.segment.CorruptRange;
import dev.balsa.log.segment.SegmentExtent;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Returns scripted retention plans and records the calls it receives. */
public final class FakeLogMaintenance implements LogMaintenance {
    public static final long SEGMENT_BYTES = 2 << 20;
    public static final RetentionPlan NOTHING = new RetentionPlan(RetentionPlan.NONE, RetentionPlan.NONE);

    /** The arguments of one retention check. */
    public record Check(RetentionPolicy policy, long nowMs) {}

    public final List<Check> checks = new ArrayList<>();
    private final Supplier<SnapshotMetadata> prefix;
    private RetentionPlan plan = NOTHING;
    private long retainedFromIndex = Long.MAX_VALUE;
    private long bytesPendingDeletion;
    private long deletedOffset;
    private boolean servesReaders = true;

    FakeLogMaintenance(Supplier<SnapshotMetadata> prefix) {
        this.prefix = prefix;
    }

    /** Sets the plan for the next check only. */
    public void plan(RetentionPlan next) {
        plan = next;
    }

    public void bytesPendingDeletion(long bytes) {
        bytesPendingDeletion = bytes;
    }

    public void deleteBefore(long offset) {
        deletedOffset = offset;
    }

    public long retainedFromIndex() {
        return retainedFromIndex;
    }

    @Override
    public RetentionPlan retention(RetentionPolicy policy, long nowMs, long plausibleUntilMs) {
        checks.add(new Check(policy, nowMs));
        RetentionPlan now = plan;
        plan = NOTHING;
        return now;
    }

    @Override
    public void retainFrom(long index) {
        retainedFromIndex = index;
    }

    public boolean servesReaders() {
        return servesReaders;
    }

    @Override
    public void setServesReaders(boolean now) {
        servesReaders = now;
    }

    @Override
    public long deletedOffset() {
        return deletedOffset;
    }

    @Override
    public List<SegmentExtent> segmentExtents() {
        return List.of();
    }

    @Override
    public long segmentOffsetAt(long index) {
        return 0;
    }

    @Override
    public void requireCompacted(long compactedOffset) {}

    @Override
    public long missingCompactedOffset() {
        return 0;
    }

    @Override
    public long segmentBytes() {
        return SEGMENT_BYTES;
    }

    @Override
    public long sizeBytes() {
        return 0;
    }

    @Override
    public long bytesPendingDeletion() {
        return bytesPendingDeletion;
    }

    @Override
    public List<CorruptRange> corruption() {
        return List.of();
    }

    @Override
    public void requestScrub() {}

    @Override
    public List<CorruptRange> repair(List<Entry> entries) {
        return List.of();
    }

    @Override
    public SnapshotMetadata snapshotMetadata() {
        return prefix.get();
    }
}
