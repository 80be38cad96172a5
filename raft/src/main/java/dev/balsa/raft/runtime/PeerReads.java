package dev.balsa.raft.runtime;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads segments for a group's lagging peers, one read at a time per peer. A rejected or failed read completes empty on
 * the next tick rather than immediately, so that the core's retries cannot spin. A throttled read waits for its budget,
 * and a read for the target of a move yields to writes.
 */
final class PeerReads {
    /** Enough attempts to outlast a transient fault, such as running out of file descriptors. */
    private static final int FAILURES_TO_HALT = 3;

    /** Small reads keep the bursts short that compete with client traffic. */
    private static final int THROTTLED_READ_BYTES = 256 << 10;

    /** A learner that needs no read for this long has caught up or stalled. */
    private static final int CATCH_UP_IDLE_TICKS = 10;

    private final HostedGroup group;
    private final BlockingIo reads;
    private final CatchUpThrottle throttle;
    private final Set<ReplicaId> busy = new HashSet<>();
    private final Map<ReplicaId, Effects.Read> next = new HashMap<>();
    private final List<Effects.Read> deferred = new ArrayList<>();
    private final Map<ReplicaId, Effects.Read> throttled = new LinkedHashMap<>();
    /** The targets of moves, and the ticks since each one last needed a read. */
    private final Map<ReplicaId, Integer> catchingUp = new HashMap<>();

    private final Map<ReplicaId, LagTrend> trends = new HashMap<>();

    private int consecutiveFailures;

    PeerReads(HostedGroup group, BlockingIo reads, CatchUpThrottle throttle) {
        this.throttle = throttle;
        this.group = group;
        this.reads = reads;
    }

    void submit(Effects.Read read) {
        if (busy.contains(read.forPeer())) {
            // A peer's latest request supersedes its earlier ones.
            next.put(read.forPeer(), read);
        } else {
            start(read);
        }
    }

    boolean isIdle() {
        return deferred.isEmpty() && throttled.isEmpty() && catchingUp.isEmpty();
    }

    /**
     * Adds new entries to the budget of the throttled learners. Otherwise they would never catch up with writes above
     * the throttle.
     */
    void onAppended(List<Entry> entries) {
        if (!catchingUp.isEmpty()) {
            long learners =
                    catchingUp.keySet().stream().filter(group::isThrottled).count();
            throttle.release(learners * sizeBytes(entries));
        }
    }

    private static long sizeBytes(List<Entry> entries) {
        return entries.stream().mapToLong(Entry::sizeBytes).sum();
    }

    void tick() {
        if (!catchingUp.isEmpty()) {
            catchingUp.replaceAll((_, ticks) -> ticks + 1);
            catchingUp.values().removeIf(ticks -> ticks > CATCH_UP_IDLE_TICKS);
            trends.keySet().retainAll(catchingUp.keySet());
        }
        if (!throttled.isEmpty()) {
            List<Effects.Read> waiting = group.isLeader() ? List.copyOf(throttled.values()) : List.of();
            throttled.clear();
            waiting.forEach(this::submit);
        }
        if (deferred.isEmpty()) {
            return;
        }
        List<Effects.Read> due = List.copyOf(deferred);
        deferred.clear();
        due.forEach(read -> complete(read, List.of()));
    }

    private void start(Effects.Read read) {
        throttled.remove(read.forPeer());
        boolean isThrottled = group.isThrottled(read.forPeer());
        LagTrend trend = null;
        if (isThrottled || group.isMoveTarget(read.forPeer())) {
            catchingUp.put(read.forPeer(), 0);
            trend = trends.computeIfAbsent(read.forPeer(), _ -> new LagTrend());
        }
        long lagEntries = group.commitIndex() - read.fromIndex();
        boolean mayYield = trend != null && trend.isShrinking(lagEntries);
        int maxBytes = isThrottled ? Math.min(read.maxBytes(), THROTTLED_READ_BYTES) : read.maxBytes();
        if ((mayYield && group.log().shouldCatchUpYield()) || (isThrottled && !throttle.tryAcquire(maxBytes))) {
            throttled.put(read.forPeer(), read);
            return;
        }
        if (trend != null) {
            trend.onStep(lagEntries);
        }
        BlockingIo.Read source = () -> group.log().readForCatchUp(read.fromIndex(), maxBytes, mayYield);
        boolean started = reads.submitRead(source, read.fromIndex(), (entries, failure) -> {
            if (isThrottled) {
                throttle.release(maxBytes - sizeBytes(entries));
            }
            onReadCompleted(read, entries, failure);
        });
        if (started) {
            busy.add(read.forPeer());
            group.onReadStarted();
        } else {
            throttle.release(isThrottled ? maxBytes : 0);
            deferred.add(read);
        }
    }

    private void onReadCompleted(Effects.Read read, List<Entry> entries, @Nullable IOException failure) {
        busy.remove(read.forPeer());
        group.onReadCompleted();
        if (failure == null) {
            consecutiveFailures = 0;
            complete(read, entries);
        } else if (group.isBeforeLogStart(read.fromIndex())) {
            // The entries have been deleted. Once the core knows that, it will send a snapshot instead.
            deferred.add(read);
        } else if (group.log().diskState().isCorrupt()) {
            // Halting would outlast the repair of the corrupt range.
            consecutiveFailures = 0;
            deferred.add(read);
        } else if (++consecutiveFailures >= FAILURES_TO_HALT) {
            group.fail("entries from " + read.fromIndex() + " on cannot be read for a peer", failure);
        } else {
            deferred.add(read);
        }
        Effects.Read waiting = next.remove(read.forPeer());
        if (waiting != null) {
            start(waiting);
        }
    }

    private void complete(Effects.Read read, List<Entry> entries) {
        group.step(new Input.EntriesRead(read.forPeer(), read.session(), read.fromIndex(), entries));
    }
}
