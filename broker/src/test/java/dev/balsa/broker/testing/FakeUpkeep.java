package dev.balsa.broker.testing;

import dev.balsa.log.LogMaintenance;
import dev.balsa.log.RetentionPlan;
import dev.balsa.log.RetentionPolicy;
import dev.balsa.log.segment.CorruptRange;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Asks for what a test says, and remembers what it was told. */
public final class FakeUpkeep implements LogMaintenance {
    public static final RetentionPlan NOTHING = new RetentionPlan(RetentionPlan.NONE, RetentionPlan.NONE);

    /** What was asked: the policy and the time. */
    public record Asked(RetentionPolicy policy, long nowMs) {}

    public final List<Asked> asked = new ArrayList<>();
    private final Supplier<SnapshotMetadata> anchor;
    private RetentionPlan plan = NOTHING;
    private long heldFromIndex = Long.MAX_VALUE;
    private long bytesGivenUp;
    private boolean servesReaders = true;

    FakeUpkeep(Supplier<SnapshotMetadata> anchor) {
        this.anchor = anchor;
    }

    /** Given once. */
    public void plan(RetentionPlan next) {
        plan = next;
    }

    public void bytesPendingDeletion(long bytes) {
        bytesGivenUp = bytes;
    }

    public long heldFromIndex() {
        return heldFromIndex;
    }

    @Override
    public RetentionPlan retention(RetentionPolicy policy, long nowMs) {
        asked.add(new Asked(policy, nowMs));
        RetentionPlan now = plan;
        plan = NOTHING;
        return now;
    }

    @Override
    public void retainFrom(long index) {
        heldFromIndex = index;
    }

    public boolean servesReaders() {
        return servesReaders;
    }

    @Override
    public void setServesReaders(boolean now) {
        servesReaders = now;
    }

    @Override
    public long bytesPendingDeletion() {
        return bytesGivenUp;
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
        return anchor.get();
    }
}
