package dev.balsa.broker.queue.leader;

import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordOutcome;
import dev.balsa.broker.queue.state.RecordRange;
import dev.balsa.broker.queue.state.RecordStatus;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Describes the committed state of a leader's queues. Event loop only. */
final class QueueReporter {
    private record Appended(long offset, long timeMs) {}

    private final QueueHost host;
    /** By queue id, so that monitoring a queue that stands still reads nothing. */
    private final Map<Long, Appended> oldest = new HashMap<>();

    QueueReporter(QueueHost host) {
        this.host = host;
    }

    void onMetadataChanged() {
        oldest.clear();
    }

    static long firstUnfinished(QueueState state, long fromOffset) {
        RecordRange first = state.ceiling(fromOffset);
        return Math.max(fromOffset, first == null ? state.nextOffset() : first.firstOffset());
    }

    /** Counts deleted records as expired even before a round has finished them. Never fails. */
    CompletableFuture<QueueStats> describe(
            QueuePolicy policy, @Nullable QueueLeaderState queue, Optional<String> problem) {
        QueueState state = Objects.requireNonNullElseGet(
                host.committed().queues().find(policy.queueId()),
                () -> new QueueState(Math.min(policy.startOffset(), host.reads().highWatermark())));
        long logStartOffset = host.reads().startOffset();
        long endOffset = host.reads().endOffset(policy.isolation());
        long oldestOffset = firstUnfinished(state, logStartOffset);
        long startOffset = oldestOffset;
        long deleted = Math.max(0, logStartOffset - state.nextOffset());
        long delayed = state.count(RecordStatus.DELAYED);
        for (RecordRange range : state.between(0, logStartOffset)) {
            if (QueueDecider.expiresAtOnce(range)) {
                deleted += range.size();
                delayed -= range.status() == RecordStatus.DELAYED ? range.size() : 0;
            } else {
                startOffset = Math.min(startOffset, range.firstOffset());
            }
        }
        long backlog = state.unfinished() + Math.max(0, endOffset - state.nextOffset()) - deleted;
        long locked = state.count(RecordStatus.ACQUIRED);
        long unwritten = state.count(RecordStatus.DEAD_LETTERING);
        long blocked = queue == null ? 0 : Math.min(queue.blocked(), backlog - locked - delayed - unwritten);
        QueueStats stats = new QueueStats(
                policy.queueId(),
                startOffset,
                endOffset,
                host.leadership().term(),
                backlog,
                locked,
                delayed,
                blocked,
                unwritten,
                /* oldestAgeMs= */ 0,
                state.total(RecordOutcome.ACCEPTED),
                state.total(RecordOutcome.DEAD_LETTERED),
                state.total(RecordOutcome.DROPPED),
                state.total(RecordOutcome.EXPIRED) + state.total(RecordOutcome.LOST) + deleted,
                state.redelivered(),
                state.total(RecordOutcome.LOST),
                problem);
        return backlog == 0
                ? CompletableFuture.completedFuture(stats)
                : ageMs(policy.queueId(), oldestOffset).thenApply(stats::withOldestAgeMs);
    }

    private CompletableFuture<Long> ageMs(long queueId, long offset) {
        Appended known = oldest.get(queueId);
        if (known != null && known.offset() == offset) {
            return CompletableFuture.completedFuture(ageMs(known));
        }
        CompletableFuture<Long> age = new CompletableFuture<>();
        host.reads().appendTimeMs(offset, found -> {
            found.ifPresent(timeMs -> oldest.put(queueId, new Appended(offset, timeMs)));
            age.complete(ageMs(oldest.get(queueId)));
        });
        return age;
    }

    private long ageMs(@Nullable Appended appended) {
        return appended == null ? 0 : Math.max(0, host.retention().clock().now().estimateMs() - appended.timeMs());
    }
}
