package dev.balsa.broker.replication.retention;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.runtime.RaftGroup;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces retention on the leader by appending control entries that roll a segment or advance the log start. Each
 * check uses only the current segments and configuration, so no state has to survive a leader change.
 * Records are removed only after the controller has confirmed that the configuration is current. Event loop only.
 */
public final class LogRetention {
    private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);
    private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final int MAX_FOLLOW_UPS = 2;

    /** An idle leader skips this many checks if none would find work. A jump of the clock is noticed after them. */
    public static final int LOOK_AHEAD_CHECKS = 30;

    /** Plans the control entries of compaction. */
    @FunctionalInterface
    public interface Compaction {
        Compaction NONE = (_, _, _) -> Plan.NOTHING;

        /** @param payload of a COMPACT entry, or null */
        record Plan(boolean rolls, byte @Nullable [] payload) {
            public static final Plan NOTHING = new Plan(false, null);
        }

        /** @param hasExcessQueueState whether the segments exceed the {@link QueueStateLimit} */
        Plan plan(RetentionPolicy policy, boolean hasExcessQueueState, ClusterTime time);
    }

    /** Entries that remove records, and the policy and term for which they were planned. */
    private record Removal(RetentionPolicy policy, int term, long logStartOffset, byte @Nullable [] compaction) {}

    private final RaftGroup group;
    private final Compaction compaction;
    private final PartitionLog log;
    private final RemoteLog remote;
    private final ControlLog control;
    private final ClusterClock clock;
    private final Supplier<CompletableFuture<Boolean>> metadataBarrier;
    private final Supplier<Optional<RetentionPolicy>> policy;
    private final long checkNanos;
    private final QueueStateLimit queueState;
    private final RareBranches branches;
    private final EmptySegmentTime emptySegment = new EmptySegmentTime();

    private @Nullable RetentionPolicy checkedPolicy;
    private int checkedTerm;
    private long lastPollNanos;
    private boolean hasPolled;
    private boolean isSettled;
    private boolean isLeader;
    private boolean isConfirming;
    private long checkedNanos;
    private long awaitedIndex;

    /** The stored index at which the last check found nothing to do in the look-ahead period, or -1. */
    private long unexpiringIndex = -1;

    /** Checks that are due without waiting for the interval. */
    private int followUps;
    /** The awaited entry may be truncated in a later term. */
    private int awaitedTerm;

    public LogRetention(
            RaftGroup group,
            PartitionLog log,
            ControlLog control,
            RetentionDependencies dependencies,
            Compaction compaction,
            RemoteLog remote) {
        this.remote = remote;
        this.compaction = compaction;
        this.group = group;
        this.log = log;
        this.control = control;
        this.clock = dependencies.clock();
        this.branches = dependencies.branches();
        this.metadataBarrier = dependencies.metadataBarrier();
        this.policy = dependencies.policies().apply(group.id());
        this.queueState = dependencies.settings().queueState();
        this.checkNanos = TimeUnit.MILLISECONDS.toNanos(dependencies.settings().checkIntervalMs());
    }

    /** Whether the last tick found nothing to wait for but the next check. */
    public boolean isSettled() {
        return isSettled;
    }

    /** The time until the leader has to check an unchanged log again; {@link Long#MAX_VALUE} for other replicas. */
    public long sleepNanos(long nowNanos) {
        if (!isLeader) {
            return Long.MAX_VALUE;
        }
        if (checkedPolicy == null || followUps > 0) {
            // The metadata change that supplies a missing policy wakes the replica.
            return policy.get().isPresent() ? POLL_INTERVAL_NANOS : Math.max(POLL_INTERVAL_NANOS, checkNanos);
        }
        long intervalNanos = log.storedIndex() == unexpiringIndex ? LOOK_AHEAD_CHECKS * checkNanos : checkNanos;
        return Math.max(POLL_INTERVAL_NANOS, checkedNanos + intervalNanos - nowNanos);
    }

    /** As {@link #sleepNanos}, for a log that has grown. Negative if the check is overdue. */
    public long nanosToCheck(long nowNanos) {
        return isLeader && checkedPolicy != null
                ? Math.max(checkedNanos + checkNanos - nowNanos, lastPollNanos + POLL_INTERVAL_NANOS - nowNanos)
                : Long.MAX_VALUE;
    }

    /**
     * Sets the segment size of an empty log ahead of the first write. The records that arrive before the first check
     * would otherwise share one segment of the default size, which retention can only delete as a whole.
     */
    public void onBecomeLeader() {
        recordLogStart();
        RetentionPolicy current = log.storedOffset() == 0 ? policy.get().orElse(null) : null;
        if (current != null && current.segmentBytes() != log.segmentBytes()) {
            control.append(ControlKinds.ROLL, ControlPayload.roll(current.segmentBytes()));
            awaitLastEntry();
        }
    }

    /**
     * The survivor of a forced recovery may lack old segments without having received their LOG_START entry, and
     * compaction would take that gap for corruption. Only a sole voter's files speak for a majority.
     */
    private void recordLogStart() {
        if (group.status().configuration().voters().size() == 1
                && log.startOffset() > log.deletedOffset()
                && log.compacted().endOffset() == 0
                && !remote.mayHaveRecords()) {
            control.append(ControlKinds.LOG_START, ControlPayload.logStart(log.startOffset()));
        }
    }

    public void tick(long nowNanos) {
        isSettled = false;
        if (hasPolled && nowNanos - lastPollNanos < POLL_INTERVAL_NANOS) {
            return;
        }
        hasPolled = true;
        lastPollNanos = nowNanos;
        RaftStatus status = group.status();
        isLeader = status.role() == Role.LEADER;
        // Wait until the previous control entries reach the segments, or they would be proposed again.
        boolean awaits = isConfirming || (status.term() == awaitedTerm && log.storedIndex() < awaitedIndex);
        isSettled = control.isIdle() && !awaits;
        if (status.role() != Role.LEADER || !status.committedInTerm() || !control.isIdle() || awaits) {
            return;
        }
        RetentionPolicy current = policy.get().orElse(null);
        boolean isSame = status.term() == checkedTerm && current != null && current.equals(checkedPolicy);
        if (current == null || (isSame && followUps == 0 && nowNanos - checkedNanos < checkNanos)) {
            return;
        }
        checkedPolicy = current;
        checkedTerm = status.term();
        checkedNanos = nowNanos;
        check(current);
    }

    private void check(RetentionPolicy current) {
        ClusterTime time = clock.now();
        long storedIndex = log.storedIndex();
        List<SegmentExtent> local = log.retentionExtents();
        var extents = emptySegment.correct(remote.prependTo(local), time);
        // Remote segments that this replica does not know expire only together with a later one.
        long knownOffset = extents.isEmpty() || !remote.mayHaveRecords()
                ? 0
                : extents.getFirst().baseOffset();
        long startOffset = Math.max(knownOffset, remote.logStartOffset(log.startOffset()));
        LongFunction<RetentionPlan> planAt = nowMs ->
                RetentionPlan.of(extents, current, startOffset, log.segmentBytes(), nowMs, time.plausibleUntilMs());
        RetentionPlan plan = planAt.apply(time.expiryMs(current.retentionMs()));
        RetentionPlan later =
                planAt.apply(time.stampMs() + TimeUnit.NANOSECONDS.toMillis(LOOK_AHEAD_CHECKS * checkNanos));
        boolean hasExcessQueueState = queueState.isExceeded(local, current);
        boolean needsCleaner = current.compaction() != null || hasExcessQueueState;
        unexpiringIndex = needsCleaner || later.rolls() || later.advancesLogStart() ? -1 : storedIndex;
        Compaction.Plan cleaning =
                needsCleaner ? compaction.plan(current, hasExcessQueueState, time) : Compaction.Plan.NOTHING;
        if (current.compaction() == null && cleaning.payload() != null) {
            branches.mark(RareBranch.QUEUE_STATE_REMOVED);
        }
        boolean rollsToClean = cleaning.rolls() || queueState.needsRoll(local, current);
        if (plan.rolls() || rollsToClean) {
            long segmentBytes = plan.rollSegmentBytes();
            control.append(
                    ControlKinds.ROLL, segmentBytes > 0 ? ControlPayload.roll(segmentBytes) : ControlPayload.roll());
            awaitLastEntry();
        }
        // A roll takes effect with the next entry, and the closed segment should not wait a whole interval after that.
        boolean compacts = rollsToClean || cleaning.payload() != null;
        followUps = compacts ? Math.floorMod(followUps - 1, MAX_FOLLOW_UPS + 1) : 0;
        if (plan.advancesLogStart() || cleaning.payload() != null) {
            confirm(new Removal(current, checkedTerm, plan.logStartOffset(), cleaning.payload()));
        }
    }

    /**
     * The plan precedes the barrier, so it covers no record that was written after a change which the barrier misses.
     */
    private void confirm(Removal removal) {
        isConfirming = true;
        CompletableFuture<Boolean> barrier = metadataBarrier.get();
        if (barrier.isDone()) {
            onConfirmed(removal, barrier.join());
        } else {
            isSettled = false;
            var _ = barrier.thenAccept(isCurrent -> group.execute(() -> onConfirmed(removal, isCurrent)));
        }
    }

    private void onConfirmed(Removal removal, boolean isCurrent) {
        isConfirming = false;
        RaftStatus status = group.status();
        if (!isCurrent
                || !policy.get().equals(Optional.of(removal.policy()))
                || status.role() != Role.LEADER
                || status.term() != removal.term()) {
            branches.mark(RareBranch.REMOVAL_ABANDONED);
            // Check again without waiting for the interval.
            checkedPolicy = null;
            return;
        }
        if (removal.logStartOffset() != RetentionPlan.NONE) {
            LOG.info("{}: deleting records before offset {}", group.id(), removal.logStartOffset());
            control.append(ControlKinds.LOG_START, ControlPayload.logStart(removal.logStartOffset()));
        }
        if (removal.compaction() != null && !remote.mayHaveRecords()) {
            control.append(ControlKinds.COMPACT, removal.compaction());
        }
        awaitLastEntry();
    }

    private void awaitLastEntry() {
        awaitedIndex = group.status().lastIndex();
        awaitedTerm = group.status().term();
    }
}
