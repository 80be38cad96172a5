package dev.balsa.broker.replication.retention;

import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.SegmentExtent;
import java.util.ArrayList;
import java.util.List;

/**
 * Dates an active segment that holds no record, if a wrong clock has put its control entries in the future. Such a
 * segment cannot roll, so on an idle partition the misdated segments before it would have no successor from which to
 * age. They age from when the leader first saw it instead; a restart or a new leader only delays that. Not thread-safe.
 */
public final class EmptySegmentTime {
    private long baseOffset = -1;
    private long seenMs;

    /**
     * Returns the extents, with plausible times in the last one if it is such a segment.
     *
     * @param extents oldest first, the active one last
     */
    public List<SegmentExtent> correct(List<SegmentExtent> extents, ClusterTime time) {
        if (extents.isEmpty()
                || extents.getLast().holdsRecord()
                || extents.getLast().lastAppendTimeMs() <= time.plausibleUntilMs()) {
            baseOffset = -1;
            return extents;
        }
        SegmentExtent active = extents.getLast();
        if (active.baseOffset() != baseOffset || seenMs > time.plausibleUntilMs()) {
            baseOffset = active.baseOffset();
            seenMs = time.stampMs();
        }
        List<SegmentExtent> corrected = new ArrayList<>(extents);
        corrected.set(
                extents.size() - 1,
                new SegmentExtent(baseOffset, baseOffset, active.sizeBytes(), seenMs, seenMs, active.progressBytes()));
        return corrected;
    }
}
