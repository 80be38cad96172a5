package dev.balsa.broker.backup;

import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.internal.v1.ObjectCorruption;
import dev.balsa.proto.v1.BackupJob;
import dev.balsa.proto.v1.LostRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects what a backup or restore lacks, and joins adjacent ranges. Not thread-safe. */
public final class LostRanges {
    private static final Logger LOG = LoggerFactory.getLogger(LostRanges.class);
    private static final int MAX_LISTED = 1_000;
    private static final int MAX_CAUSE_CHARS = 400;

    private final List<LostRange> ranges = new ArrayList<>();

    static LostRange of(ObjectCorruption finding) {
        return LostRange.newBuilder()
                .setTopic(finding.getTopic())
                .setPartition(finding.getPartition())
                .setStartOffset(finding.getStartOffset())
                .setEndOffset(finding.getEndOffset())
                .setCause(finding.getProblem())
                .build();
    }

    public void add(LostRange range) {
        String cause = range.getCause();
        ranges.add(range.toBuilder()
                .setCause(cause.substring(0, Math.min(cause.length(), MAX_CAUSE_CHARS)))
                .build());
    }

    public boolean isEmpty() {
        return ranges.isEmpty();
    }

    /** Returns the job with the first ranges, and logs them all. */
    public BackupJob addTo(BackupJob job) {
        List<LostRange> joined = joined();
        joined.forEach(range -> LOG.warn("Backup {} lacks {}", job.getBackupId(), describe(range)));
        return job.toBuilder()
                .clearLost()
                .addAllLost(joined.subList(0, Math.min(joined.size(), MAX_LISTED)))
                .setTotalLost(joined.size())
                .build();
    }

    public static String describe(LostRange range) {
        return range.getTopic().isEmpty()
                ? range.getCause()
                : "the offsets " + range.getStartOffset() + " to "
                        + Math.max(range.getStartOffset(), range.getEndOffset() - 1) + " of "
                        + new PartitionId(range.getTopic(), range.getPartition()) + ": " + range.getCause();
    }

    private List<LostRange> joined() {
        List<LostRange> joined = new ArrayList<>();
        ranges.sort(Comparator.comparing(LostRange::getTopic)
                .thenComparingInt(LostRange::getPartition)
                .thenComparingLong(LostRange::getStartOffset));
        for (LostRange range : ranges) {
            LostRange last = joined.isEmpty() ? LostRange.getDefaultInstance() : joined.getLast();
            if (!range.getTopic().isEmpty()
                    && range.getTopic().equals(last.getTopic())
                    && range.getPartition() == last.getPartition()
                    && range.getStartOffset() <= last.getEndOffset()) {
                joined.set(
                        joined.size() - 1,
                        last.toBuilder()
                                .setEndOffset(Math.max(last.getEndOffset(), range.getEndOffset()))
                                .build());
            } else {
                joined.add(range);
            }
        }
        return joined;
    }
}
