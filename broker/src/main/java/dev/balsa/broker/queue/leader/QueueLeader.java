package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.queue.state.QueueChange;
import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.broker.queue.state.QueueState;
import dev.balsa.broker.queue.state.RecordStatus;
import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of a partition's queues for one term. A round begins when the previous one is committed, and has one
 * entry in flight. A rejected entry is proposed again, since the working states already include it. Event loop only.
 */
final class QueueLeader {
    private static final Logger LOG = LoggerFactory.getLogger(QueueLeader.class);
    private static final long RETRY_MS = 50;
    private static final long SLOW_RETRY_MS = 1_000;

    private final QueueHost host;
    private final int term;
    private final QueueClock clock;
    private final QueueReporter reporter;
    private final Map<Long, QueueLeaderState> queues = new TreeMap<>();
    private final Set<Long> awake = new LinkedHashSet<>();
    /** Queues whose deletion the controller has confirmed. */
    private final Set<Long> deleted = new TreeSet<>();

    private final ArrayDeque<byte[]> uncommitted = new ArrayDeque<>();
    private @Nullable QueueRound round;
    private @Nullable Failure diskFull;
    private long proposeNanos = QueueClock.NEVER;
    private long confirmNanos = QueueClock.NEVER;
    private boolean isScheduled;
    private boolean isConfirming;

    /** Whether the metadata is known to include every deletion of a queue that an earlier leader has applied. */
    private boolean knowsEarlierDeletions;

    private boolean isClosed;

    QueueLeader(QueueHost host) {
        this.host = host;
        this.term = host.leadership().term();
        this.clock = new QueueClock(host.clock(), host.retention().clock());
        this.reporter = new QueueReporter(host);
    }

    /** Returns the queue for a call. */
    QueueLeaderState queue(long queueId) throws FailureException {
        if (diskFull != null) {
            throw diskFull.toException();
        }
        QueueLeaderState queue = queues.get(queueId);
        return queue != null ? queue : open(policy(queueId));
    }

    QueuePolicy policy(long queueId) throws FailureException {
        QueuePolicy policy = host.policy(queueId);
        if (policy == null) {
            throw host.unknownQueue().toException();
        }
        return policy;
    }

    private QueueLeaderState open(QueuePolicy policy) {
        return queues.computeIfAbsent(
                policy.queueId(), id -> new QueueLeaderState(host, clock, policy, () -> wake(id)));
    }

    CompletableFuture<QueueStats> describe(QueuePolicy policy) {
        QueueLeaderState queue = queues.get(policy.queueId());
        Optional<String> problem = queue == null ? Optional.empty() : queue.problem();
        return reporter.describe(policy, queue, diskFull == null ? problem : Optional.of(diskFull.message()));
    }

    void onMetadataChanged() {
        for (QueuePolicy policy : host.policies()) {
            // After a forced recovery, a start beyond the end must move before new records take the offsets below it.
            if (host.committed().queues().find(policy.queueId()) != null
                    || policy.startOffset() > host.reads().highWatermark()) {
                open(policy);
            }
        }
        queues.keySet().forEach(this::wake);
        reporter.onMetadataChanged();
        confirmDeletions();
    }

    private void confirmDeletions() {
        confirmNanos = QueueClock.NEVER;
        List<Long> unknown = host.committed().queues().ids().stream()
                .filter(id -> host.policy(id) == null)
                .toList();
        boolean isNeeded =
                !unknown.isEmpty() || host.policies().stream().anyMatch(policy -> mayBeDeleted(policy.queueId()));
        if (!isNeeded || isConfirming) {
            return;
        }
        isConfirming = true;
        host.confirmMetadata(isCurrent -> {
            isConfirming = false;
            confirmNanos = clock.inMs(SLOW_RETRY_MS);
            List<Long> waiting =
                    queues.keySet().stream().filter(this::mayBeDeleted).toList();
            if (isCurrent) {
                knowsEarlierDeletions = true;
                deleted.addAll(unknown);
                unknown.forEach(this::wake);
                waiting.forEach(this::wake);
            } else {
                Failure failure = Failure.of(
                                ErrorReason.NO_LEADER,
                                "the leader of " + host.partition()
                                        + " cannot start a queue without the active controller; see `balsa cluster health`")
                        .withRetryAfterMs(SLOW_RETRY_MS);
                waiting.forEach(id -> Objects.requireNonNull(queues.get(id)).failCalls(failure));
            }
        });
    }

    /** A queue without state is unused or deleted. Starting a deleted one would deliver its accepted records again. */
    private boolean mayBeDeleted(long queueId) {
        return !knowsEarlierDeletions && host.committed().queues().find(queueId) == null;
    }

    /** The log's start, end or last stable offset may have moved. */
    void onLogChanged() {
        long startOffset = host.reads().startOffset();
        queues.forEach((id, queue) -> {
            if (queue.isWatched() || queue.hasRecordsBefore(startOffset)) {
                wake(id);
            }
        });
    }

    private void wake(long queueId) {
        awake.add(queueId);
        schedule();
    }

    /** The round runs behind the tasks that are already queued, so that their calls share it. */
    private void schedule() {
        if (!isScheduled && round == null && !awake.isEmpty()) {
            isScheduled = true;
            host.group().execute(this::runRound);
        }
    }

    private void runRound() {
        isScheduled = false;
        if (isClosed) {
            return;
        }
        QueueRound next = new QueueRound();
        round = next;
        List<Long> ids = List.copyOf(awake);
        awake.clear();
        ids.forEach(id -> decide(next, id));
        uncommitted.addAll(next.payload().encode());
        if (uncommitted.isEmpty()) {
            round = null;
            next.completeWithoutEntry(host);
            schedule();
        } else {
            propose();
        }
    }

    private void decide(QueueRound next, long queueId) {
        boolean isConfirmed = deleted.remove(queueId);
        QueuePolicy policy = host.policy(queueId);
        if (policy != null) {
            if (!mayBeDeleted(queueId)) {
                open(policy).decide(next, policy);
            } else if (!isConfirming && confirmNanos == QueueClock.NEVER) {
                confirmDeletions();
            }
            return;
        }
        QueueLeaderState queue = queues.remove(queueId);
        if (queue != null) {
            queue.close(host.unknownQueue());
            confirmNanos = 0;
        }
        if (isConfirmed) {
            logUnwrittenDeadLetters(queueId);
            next.payload().add(queueId, new QueueChange.Drop());
        }
    }

    /** The topic still has the records, but nothing else tells which of them had failed. */
    private void logUnwrittenDeadLetters(long queueId) {
        QueueState state = host.committed().queues().find(queueId);
        if (state != null && state.count(RecordStatus.DEAD_LETTERING) > 0) {
            LOG.warn(
                    "The deleted queue {} leaves {} records of {} without a confirmed dead letter, at offsets {}",
                    queueId,
                    state.count(RecordStatus.DEAD_LETTERING),
                    host.partition(),
                    state.ranges().stream()
                            .filter(range -> range.status() == RecordStatus.DEAD_LETTERING)
                            .map(range -> range.firstOffset() + "-" + (range.endOffset() - 1))
                            .toList());
        }
    }

    private void propose() {
        proposeNanos = QueueClock.NEVER;
        // Raft may be in a later term that it has yet to report.
        if (host.group().status().term() == term) {
            host.group()
                    .propose(QueuePath.TOKEN, List.of(new ControlProposal(QueuePayload.KIND, uncommitted.getFirst())));
        }
    }

    void onRejected(RejectReason reason) {
        if (round == null) {
            return;
        }
        proposeNanos = clock.inMs(reason == RejectReason.DISK_FULL ? SLOW_RETRY_MS : RETRY_MS);
        if (reason == RejectReason.DISK_FULL) {
            Failure failure = Failure.of(
                            ErrorReason.DISK_FULL,
                            "the disks of " + host.partition()
                                    + " are too full to record deliveries; free space, or delete records")
                    .withRetryAfterMs(SLOW_RETRY_MS);
            diskFull = failure;
            round.fail(failure.withOutcomeUnknown());
            queues.values().forEach(queue -> queue.onDiskFull(failure));
        }
    }

    /** The entry in flight is committed and applied. */
    void onCommitted() {
        QueueRound committed = round;
        if (committed == null) {
            return;
        }
        diskFull = null;
        uncommitted.remove();
        if (uncommitted.isEmpty()) {
            round = null;
            committed.onCommitted();
            schedule();
        } else {
            propose();
        }
    }

    void tick() {
        long nowNanos = clock.nanos();
        if (nowNanos >= proposeNanos) {
            propose();
        }
        if (nowNanos >= confirmNanos) {
            confirmDeletions();
        }
        queues.forEach((id, queue) -> {
            if (nowNanos >= queue.deadlineNanos()) {
                wake(id);
            }
        });
    }

    long sleepNanos() {
        long deadlineNanos = Math.min(proposeNanos, confirmNanos);
        for (QueueLeaderState queue : queues.values()) {
            deadlineNanos = Math.min(deadlineNanos, queue.deadlineNanos());
        }
        return deadlineNanos == QueueClock.NEVER ? Long.MAX_VALUE : Math.max(1, deadlineNanos - clock.nanos());
    }

    boolean isWatched() {
        return queues.values().stream().anyMatch(QueueLeaderState::isWatched);
    }

    void close() {
        isClosed = true;
        Failure failure = host.leadership().notLeader();
        if (round != null) {
            round.fail(failure.withOutcomeUnknown());
        }
        queues.values().forEach(queue -> queue.close(failure));
    }
}
