package dev.balsa.broker.replication.leadership;

import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.replication.leadership.ElectionHistory.Change;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs one line for each burst of elections in the cluster. Not thread-safe; poll it outside the event loops. */
public final class ElectionLog {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionLog.class);
    private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** Elections that never cease are logged this often. */
    private static final long MAX_BURST_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final int MAX_NAMED = 5;

    private final ElectionHistory history;
    private final Supplier<MetadataImage> image;
    private final MonotonicClock clock;
    private long loggedCount;
    private long seenCount;
    private long firstNanos;
    private long lastNanos;

    public ElectionLog(ElectionHistory history, Supplier<MetadataImage> image, MonotonicClock clock) {
        this.history = history;
        this.image = image;
        this.clock = clock;
    }

    /** Call it several times per second; the interval is the precision of the logged duration. */
    public void poll() {
        nextSummary().ifPresent(LOG::info);
    }

    Optional<String> nextSummary() {
        long nowNanos = clock.nanos();
        long count = history.count();
        if (count != seenCount) {
            firstNanos = seenCount == loggedCount ? nowNanos : firstNanos;
            lastNanos = nowNanos;
            seenCount = count;
        }
        if (count == loggedCount || (nowNanos - lastNanos < QUIET_NANOS && nowNanos - firstNanos < MAX_BURST_NANOS)) {
            return Optional.empty();
        }
        String summary = summarize(count - loggedCount, history.between(loggedCount, count), nowNanos);
        loggedCount = count;
        return Optional.of(summary);
    }

    private String summarize(long count, List<Change> changes, long nowNanos) {
        String head = count + (count == 1 ? " election" : " elections") + " in "
                + TimeUnit.NANOSECONDS.toMillis(lastNanos - firstNanos) + " ms, until "
                + TimeUnit.NANOSECONDS.toMillis(nowNanos - lastNanos) + " ms ago: ";
        if (count <= MAX_NAMED) {
            return head + changes.stream().map(this::describe).collect(Collectors.joining("; "));
        }
        return head + changes.stream().map(Change::group).distinct().count() + " partitions; causes "
                + tally(changes, change -> change.reason().name()) + "; from "
                + tally(changes, change -> broker(change.previousLeaderId())) + "; to "
                + tally(changes, change -> broker(change.leaderId()));
    }

    private String describe(Change change) {
        return name(change.group()) + " from " + broker(change.previousLeaderId()) + " to " + broker(change.leaderId())
                + " in term " + change.term() + " (" + change.reason() + ")";
    }

    private String name(RaftGroupId group) {
        if (group.equals(RaftGroupId.METADATA)) {
            return "the controller";
        }
        PartitionAssignment assignment = image.get().partition(group);
        return assignment == null
                ? group.toString()
                : assignment.topic() + "-" + assignment.partition().partition();
    }

    private static String broker(int id) {
        return id == Leadership.UNKNOWN ? "no leader" : "broker " + id;
    }

    private static String tally(List<Change> changes, Function<Change, String> key) {
        Map<String, Long> counts =
                changes.stream().collect(Collectors.groupingBy(key, TreeMap::new, Collectors.counting()));
        return counts.entrySet().stream()
                .map(entry -> entry.getKey() + " (" + entry.getValue() + ")")
                .collect(Collectors.joining(", "));
    }
}
