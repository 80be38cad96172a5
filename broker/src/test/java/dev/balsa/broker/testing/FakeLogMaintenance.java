package dev.balsa.broker.testing;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.LogPin;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.SpacePriority;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.util.List;

/** The part of {@link FakeLog} that retention uses: returns scripted segments and records the calls it receives. */
public abstract class FakeLogMaintenance implements PartitionLog {
    public boolean yieldsLeadership;
    public long sizeBytes;
    public long releasedOffset;

    public static final long SEGMENT_BYTES = 2 << 20;

    private List<SegmentExtent> extents = List.of();
    private int checks;
    private long retainedFromIndex = Long.MAX_VALUE;
    private long bytesPendingDeletion;
    private long deletedOffset;
    private boolean servesReaders = true;

    /** For the next check only: a closed segment of 1 GiB that ends at this offset, and an empty active one. */
    public void closedSegment(long endOffset, long appendTimeMs) {
        extents = List.of(
                new SegmentExtent(0, endOffset, 1 << 30, appendTimeMs, appendTimeMs),
                new SegmentExtent(endOffset, endOffset, SEGMENT_BYTES, 0, 0));
    }

    /** Like {@link #closedSegment}, but the active segment has a record of the same age. */
    public void agedSegments(long endOffset, long appendTimeMs) {
        closedSegment(endOffset, appendTimeMs);
        extents = List.of(
                extents.getFirst(),
                new SegmentExtent(endOffset, endOffset + 1, SEGMENT_BYTES, appendTimeMs, appendTimeMs));
    }

    /** The number of retention checks so far. */
    public int checks() {
        return checks;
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
    public List<SegmentExtent> retentionExtents() {
        checks++;
        List<SegmentExtent> now = extents;
        extents = List.of();
        return now;
    }

    @Override
    public void releaseBefore(long offset) {
        releasedOffset = offset;
    }

    @Override
    public void retainFrom(long index) {
        retainedFromIndex = index;
    }

    @Override
    public LogPin pin(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean isDropped() {
        return false;
    }

    @Override
    public RecoveredLog peekRecovered() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean reopen() {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean refreshRecovered() {
        throw new UnsupportedOperationException();
    }

    public boolean servesReaders() {
        return servesReaders;
    }

    @Override
    public void setServesReaders(boolean now) {
        servesReaders = now;
    }

    @Override
    public void setYieldsLeadership(boolean enabled) {
        yieldsLeadership = enabled;
    }

    @Override
    public void setSpacePriority(SpacePriority priority) {}

    @Override
    public long deletedOffset() {
        return deletedOffset;
    }

    @Override
    public List<SegmentExtent> segmentExtents() {
        return List.of();
    }

    @Override
    public SegmentFiles verifySegment(long offset) throws IOException {
        throw new IOException("this log has no files");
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
    public long bytesPendingDeletion() {
        return bytesPendingDeletion;
    }

    @Override
    public List<CorruptRange> corruption() {
        return List.of();
    }

    @Override
    public List<CorruptRange> repair(List<Entry> entries) {
        return List.of();
    }

    @Override
    public SnapshotMetadata snapshotMetadata() {
        return SnapshotMetadata.initial(descriptor().initialConfiguration());
    }

    @Override
    public long sizeBytes() {
        return sizeBytes;
    }
}
