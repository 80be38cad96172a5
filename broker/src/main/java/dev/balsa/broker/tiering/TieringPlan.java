package dev.balsa.broker.tiering;

import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import java.util.ArrayList;
import java.util.List;

/**
 * What a partition leader has to do about tiered storage.
 *
 * @param steps those that are possible now, the most urgent first
 * @param lagBytes the size of the closed segments that await their upload
 * @param closedMs when the oldest of them was closed
 */
record TieringPlan(List<Step> steps, long lagBytes, long closedMs) {
    static final TieringPlan NOTHING = new TieringPlan(List.of(), 0, 0);

    /** Work that ends with one control entry. */
    sealed interface Step {
        /** Uploads the closed segment that contains this offset. */
        record Upload(long offset) implements Step {}

        /** Verifies a remote segment again, and lets the replicas delete their copies. */
        record Release(RemoteSegment segment) implements Step {}

        /** Deletes the records that are only remote. */
        record Delete(long beforeOffset) implements Step {}

        /** Forgets the remote segments that end after this offset, of which the first is lost. */
        record Drop(long offset) implements Step {}

        /** Forgets the remote segments. */
        record Disable() implements Step {}
    }

    /** @param extents the local segments, oldest first, the active one last */
    static TieringPlan of(
            TieringPolicy policy,
            RemoteSegments remote,
            List<SegmentExtent> extents,
            long logStartOffset,
            long nowMs,
            long plausibleUntilMs) {
        if (extents.isEmpty() || policy.mode() == TieringPolicy.Mode.READ_ONLY) {
            return NOTHING;
        }
        if (policy.mode() != TieringPolicy.Mode.UPLOAD) {
            long localOffset =
                    Math.max(remote.localStartOffset(), extents.getFirst().baseOffset());
            boolean hasOnlyCopies = localOffset > logStartOffset;
            return remote.isEmpty() || (hasOnlyCopies && policy.mode() == TieringPolicy.Mode.OFF)
                    ? NOTHING
                    : new TieringPlan(List.of(hasOnlyCopies ? new Step.Delete(localOffset) : new Step.Disable()), 0, 0);
        }
        List<Step> steps = new ArrayList<>();
        RemoteSegment oldest = remote.find(Math.max(remote.localStartOffset(), logStartOffset));
        if (oldest != null && oldest.extent().nextOffset() <= policy.expiredOffset(extents, nowMs, plausibleUntilMs)) {
            steps.add(new Step.Release(oldest));
        }
        long uploadOffset = Math.max(remote.endOffset(), logStartOffset);
        long lagBytes = 0;
        long closedMs = 0;
        for (int i = extents.size() - 2; i >= 0 && extents.get(i).nextOffset() > uploadOffset; i--) {
            lagBytes += extents.get(i).holdsRecord() ? extents.get(i).sizeBytes() : 0;
            closedMs = Math.max(
                    extents.get(i).lastAppendTimeMs(), extents.get(i + 1).firstAppendTimeMs());
        }
        if (lagBytes > 0) {
            steps.add(new Step.Upload(uploadOffset));
        }
        return new TieringPlan(steps, lagBytes, closedMs);
    }
}
