package dev.balsa.broker.queue.leader;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.ReplicaComponent;
import dev.balsa.broker.partition.common.PartitionLeadership;
import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.NextTick;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Connects a replica's queues to their callers and to Raft. Event loop only, except for {@link PartitionQueues}. */
final class QueuePath implements PartitionQueues, ReplicaComponent {
    /** The token of all QUEUE proposals. */
    static final long TOKEN = ReplicaComponent.token(QueuePayload.KIND);

    /** The interval between the ticks of an idle group that is awake. */
    private static final long IDLE_TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private interface Call<T> {
        void start(QueueLeader leader, CompletableFuture<T> done) throws FailureException;
    }

    private final QueueHost host;
    private final LostQueueState loss;
    /** Null unless this replica leads a partition with queues. */
    private @Nullable QueueLeader leader;
    /** Whether this replica leads and has applied an entry of its term. */
    private boolean isReady;

    private boolean hasLogChanged;
    private long chargedBytes;

    /** A leader that has lost its oldest files runs no queue: it would expire records that other replicas have. */
    private boolean awaitsOldestRecords;

    QueuePath(QueueHost host) {
        this.loss = new LostQueueState(host);
        this.host = host;
    }

    @Override
    public CompletableFuture<QueueResult> acknowledgeAndAcquire(QueueRequest request) {
        return consume((led, done) -> led.queue(request.queueId()).acknowledgeAndAcquire(request, done));
    }

    @Override
    public CompletableFuture<Void> watch(long queueId, int maxRecords) {
        return consume((led, done) -> led.queue(queueId).watch(maxRecords, done));
    }

    @Override
    public CompletableFuture<Void> undo(long queueId, List<AcquiredRange> acquired) {
        return call((led, done) -> led.queue(queueId).undo(acquired, done));
    }

    @Override
    public CompletableFuture<Void> releaseHolder(long queueId, String holder, boolean mayBeWorking) {
        return call((led, done) -> led.queue(queueId).releaseHolder(holder, mayBeWorking, done));
    }

    @Override
    public CompletableFuture<Moved> reset(long queueId, long offset, boolean validateOnly) {
        return call((led, done) -> led.queue(queueId).reset(offset, validateOnly, done));
    }

    @Override
    public CompletableFuture<QueueStats> describe(long queueId) {
        return call((led, done) -> {
            if (!host.hasTotals().getAsBoolean()) {
                throw new FailureException(
                        ErrorReason.NO_LEADER,
                        "the leader of " + host.partition()
                                + " has lost its saved state; start the partition's other brokers");
            }
            QueuePolicy policy = led.policy(queueId);
            host.confirmLeadership(done, () -> {
                var _ = led.describe(policy).thenAccept(done::complete);
            });
        });
    }

    @Override
    public CompletableFuture<List<QueueStats>> stats() {
        CompletableFuture<List<QueueStats>> done = new CompletableFuture<>();
        host.group().execute(() -> {
            List<CompletableFuture<QueueStats>> parts =
                    isReady && !loss.isLost() && host.hasTotals().getAsBoolean()
                            ? host.policies().stream()
                                    .map(policy -> leader().describe(policy))
                                    .toList()
                            : List.of();
            var _ = Futures.allDone(parts)
                    .thenRun(() -> done.complete(
                            parts.stream().map(CompletableFuture::resultNow).toList()));
        });
        return done;
    }

    @Override
    public void onMetadataChanged() {
        host.group().execute(this::followMetadata);
    }

    private void followMetadata() {
        awaitsOldestRecords = isReady && host.reads().startsLate();
        if (isReady
                && !loss.isLost()
                && !awaitsOldestRecords
                && (leader != null
                        || host.committed().hasQueues()
                        || !host.policies().isEmpty())) {
            leader().onMetadataChanged();
        }
    }

    private <T> CompletableFuture<T> consume(Call<T> call) {
        CompletableFuture<T> done = new CompletableFuture<>();
        host.group().execute(() -> {
            host.group().onClientWaiting();
            start(call, done);
        });
        return done;
    }

    private <T> CompletableFuture<T> call(Call<T> call) {
        CompletableFuture<T> done = new CompletableFuture<>();
        host.group().execute(() -> start(call, done));
        return done;
    }

    private <T> void start(Call<T> call, CompletableFuture<T> done) {
        try {
            if (!isReady) {
                PartitionLeadership leadership = host.leadership();
                throw (leadership.isLeader() ? leadership.notYetReady() : leadership.notLeader()).toException();
            }
            if (loss.isLost()) {
                throw loss.describe().toException();
            }
            if (host.reads().startsLate()) {
                throw host.reads().lacksOldestRecords().toException();
            }
            call.start(leader(), done);
        } catch (FailureException e) {
            done.completeExceptionally(e);
        }
    }

    private QueueLeader leader() {
        if (leader == null) {
            leader = new QueueLeader(host);
        }
        return leader;
    }

    @Override
    public void onCommitted(Entry entry) {
        if (!isReady) {
            isReady = host.leadership().isLeaderIn(entry.term());
            followMetadata();
        } else if (entry.kind() != QueuePayload.KIND) {
            hasLogChanged = true;
        } else if (leader != null) {
            leader.onCommitted();
        }
    }

    @Override
    public void onStateChanged() {
        if (awaitsOldestRecords && !host.reads().startsLate()) {
            followMetadata();
        }
        if (hasLogChanged && leader != null) {
            leader.onLogChanged();
        }
        hasLogChanged = false;
        long bytes = host.leadership().isHalted() || !host.committed().hasQueues()
                ? 0
                : host.committed().queues().heapBytes();
        if (bytes != chargedBytes) {
            host.shared().memory().state.add(bytes - chargedBytes);
            chargedBytes = bytes;
        }
    }

    @Override
    public void onRejected(long token, RejectReason reason) {
        if (token == TOKEN && leader != null) {
            leader.onRejected(reason);
        }
    }

    @Override
    public void onLeadershipLost() {
        isReady = false;
        if (leader != null) {
            leader.close();
            leader = null;
        }
    }

    /** Wakes the group when a lock, a delay or a retry is due. */
    @Override
    public NextTick tick(long nowNanos) {
        if (loss.tick()) {
            followMetadata();
        }
        if (leader != null) {
            leader.tick();
        }
        long sleepNanos = leader == null ? loss.sleepNanos() : leader.sleepNanos();
        return new NextTick(sleepNanos, sleepNanos > IDLE_TICK_NANOS, /* isPolled= */ false);
    }

    /** New records may be delivered at once, which starts their locks. */
    @Override
    public long nanosToTickAfterWrite(long nowNanos) {
        return leader == null ? Long.MAX_VALUE : 0;
    }

    @Override
    public boolean hasWaitingClients() {
        return leader != null && leader.isWatched();
    }

    @Override
    public boolean yieldsLeadership() {
        return loss.problem().isPresent();
    }

    @Override
    public Optional<Failure> lostState() {
        return loss.problem();
    }
}
