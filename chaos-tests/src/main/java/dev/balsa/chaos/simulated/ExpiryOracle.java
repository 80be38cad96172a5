package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.workload.CompactionLoad;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Checks that no producer, transactional id or offset expires before its time, and tells the history that time. */
final class ExpiryOracle {
    private static final long POLL_MS = 20;

    /** Within this time after all nodes were down, their clocks may not have met yet. */
    private static final long COLD_MS = 10_000;

    private final SimulatedCluster cluster;
    private final Coverage coverage;
    private final HistoryEvent.Expiry options;
    private HistoryEvent.@Nullable Expiry recorded;
    private List<Integer> starts = List.of();
    private long coldUntilMs;

    /** By how much a clock was ahead after all nodes had been down. Such a clock may have dated new data. */
    private long coldAheadMs;

    ExpiryOracle(SimulatedCluster cluster, HistoryEvent.Expiry options) {
        this.cluster = cluster;
        this.coverage = cluster.world().coverage();
        this.options = options;
    }

    HistoryEvent.Expiry options() {
        return options;
    }

    /** Follows the errors of the clocks until the run ends. */
    void watchClocks() {
        long nowMs = cluster.world().nowMs();
        if (wereAllDown()) {
            coldUntilMs = nowMs + COLD_MS;
        }
        if (nowMs < coldUntilMs) {
            cluster.machines().forEach(machine -> coldAheadMs = Math.max(coldAheadMs, machine.clockErrorMs()));
        }
        long errorMs = CompactionLoad.CLOCK_TOLERANCE_MS + cluster.clocks().boundMs();
        var earliest = new HistoryEvent.Expiry(
                Math.max(0, options.producerMs() - errorMs - coldAheadMs),
                Math.max(0, options.transactionalIdMs() - errorMs),
                Math.max(0, options.offsetsMs() - errorMs));
        if (!earliest.equals(recorded)) {
            recorded = earliest;
            cluster.main().history().event(earliest);
        }
        cluster.world().queue().in(SimulatedRun.us(POLL_MS), this::watchClocks);
    }

    /** Whether no node has been running since the previous poll. An operator may restart nodes between two polls. */
    private boolean wereAllDown() {
        List<SimulatedMachine> machines = cluster.machines();
        List<Integer> before = starts;
        starts = countStarts();
        return !before.isEmpty()
                && IntStream.range(0, before.size())
                        .noneMatch(i ->
                                machines.get(i).isRunning() && before.get(i).equals(starts.get(i)));
    }

    private List<Integer> countStarts() {
        return cluster.machines().stream().map(SimulatedMachine::starts).toList();
    }

    /** Whether a wait suffices for everything to expire, including what a wrong clock has dated. */
    boolean canAwaitExpiry() {
        return cluster.clocks().canAwaitExpiry() && coldAheadMs < Waiter.LIMIT_MS / 3;
    }

    /** Reports that a partition has forgotten a producer that wrote at this time or later. */
    void onProducerExpired(String what, long usedMs) {
        check(what, usedMs, options.producerMs(), coldAheadMs);
        coverage.count(Coverage.Event.PRODUCERS_EXPIRED);
    }

    void onIdExpired(String what, long usedMs) {
        check(what, usedMs, options.transactionalIdMs(), 0);
        coverage.count(Coverage.Event.TRANSACTIONAL_IDS_EXPIRED);
    }

    void onOffsetsExpired(String what, long usedMs) {
        check(what, usedMs, options.offsetsMs(), 0);
        coverage.count(Coverage.Event.OFFSETS_EXPIRED);
    }

    private void check(String what, long usedMs, long expiryMs, long aheadMs) {
        long nowMs = cluster.world().nowMs();
        long earlyMs = usedMs + expiryMs - nowMs;
        long toleranceMs = CompactionLoad.CLOCK_TOLERANCE_MS;
        long errorMs = toleranceMs + cluster.clocks().boundMs();
        coverage.count(Invariant.STATE_EXPIRY);
        boolean isDue = earlyMs <= 0
                || coverage.allows(Allowance.EXPIRY_WITHIN_TOLERANCE, earlyMs <= toleranceMs)
                || coverage.allows(Allowance.EXPIRY_BY_WRONG_MAJORITY, earlyMs <= errorMs)
                || coverage.allows(Allowance.PRODUCERS_FORGOTTEN_AFTER_RESTART, earlyMs <= errorMs + aheadMs)
                || coverage.allows(
                        Allowance.ROLLED_BACK_OPERATION,
                        cluster.main().rollbacks().overlaps(usedMs, nowMs));
        if (!isDue) {
            throw Invariant.STATE_EXPIRY.violation(what + " at " + nowMs + " ms, although it was in use at " + usedMs
                    + " ms and expires after " + expiryMs + " ms");
        }
    }
}
