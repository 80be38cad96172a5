package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryFormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Checks a history for every {@link Anomaly}. */
public final class HistoryChecker {
    private HistoryChecker() {}

    /**
     * Checks the history in two passes. Memory and time are roughly linear in the records sent and the operations in
     * flight.
     *
     * @throws HistoryFormatException if a line is malformed or a completion does not match its invocation
     */
    public static CheckResult check(History history) throws IOException {
        HistoryIndex historyIndex = HistoryIndex.of(history);
        List<Checker> checkers = checkers(historyIndex);
        Availability availability = new Availability(historyIndex);
        Timeline timeline = new Timeline(historyIndex);
        List<Observer> observers = new ArrayList<>(checkers);
        observers.add(availability);
        observers.add(timeline);
        Replay.run(history, observers, historyIndex.steps());
        List<Verdict> verdicts = checkers.stream().map(Checker::verdict).toList();
        Coverage allowances = historyIndex.allowances();
        if (!historyIndex.rollbacks().isEmpty()) {
            allowances = new Coverage();
            verdicts = allowingForRollbacks(historyIndex, history, verdicts, allowances);
        }
        List<String> voidReasons = VoidRun.reasons(historyIndex);
        return new CheckResult(
                history.header(),
                outcome(verdicts, voidReasons),
                voidReasons,
                verdicts,
                allowances,
                statistics(historyIndex, allowances, availability),
                availability.faults(historyIndex.endNs()),
                availability.windows(),
                timeline,
                historyIndex.steps().count());
    }

    /** Checks the history again without the outcomes that the rollbacks may have lost. */
    private static List<Verdict> allowingForRollbacks(
            HistoryIndex whole, History history, List<Verdict> strict, Coverage allowances) throws IOException {
        HistoryIndex masked = HistoryIndex.of(whole.rollbacks().masked(history, allowances));
        List<Checker> checkers = checkers(masked);
        Replay.run(whole.rollbacks().masked(history, new Coverage()), checkers, masked.steps());
        List<Verdict> verdicts = IntStream.range(0, checkers.size())
                .mapToObj(i -> RollbackPeriods.CHECKED_THROUGHOUT.contains(
                                strict.get(i).anomaly())
                        ? strict.get(i)
                        : checkers.get(i).verdict())
                .toList();
        allowances.add(masked.allowances());
        for (Allowance loss : List.of(Allowance.LOST_IN_RECOVERY, Allowance.LOST_IN_ROLLBACK)) {
            allowances.count(loss, whole.allowances().get(loss));
        }
        return verdicts;
    }

    /** Returns the checkers in {@link Anomaly} order. */
    private static List<Checker> checkers(HistoryIndex historyIndex) {
        return List.of(
                new LostWrite(historyIndex),
                new Unseen(historyIndex),
                new LostLeaderWrite(historyIndex),
                new Unread(historyIndex),
                new Duplicate(historyIndex),
                new InconsistentOffsets(historyIndex),
                new RejectedWriteSeen(historyIndex),
                new InventedRecord(historyIndex),
                new WeakAcknowledgement(),
                new MisplacedAppend(),
                new InternalNonmonotonicPoll(historyIndex),
                new InternalPollSkip(historyIndex),
                new NonmonotonicPoll(historyIndex),
                new PollSkip(historyIndex),
                new StalledSession(),
                new InternalNonmonotonicSend(historyIndex),
                new NonmonotonicSend(historyIndex),
                new NonlinearOrder(historyIndex),
                new HighWatermarkRegress(),
                new ReadPastHighWatermark(),
                new StaleEndOffset(),
                new StaleLeaderFetch(),
                new DualOwner(historyIndex.rollbacks()),
                new StaleCommit(historyIndex.rollbacks()),
                new OffsetRegress(historyIndex),
                new CommittedTooFar(),
                new TornTransaction(historyIndex),
                new AbortedRead(historyIndex),
                new PrematureRead(historyIndex),
                new ReadCycle(historyIndex),
                new FencingViolation(historyIndex),
                new HangingTransaction(historyIndex),
                new WrongKey(),
                new EarlyTombstoneRemoval(),
                new WrongBackup(),
                new WrongDelivery(),
                new NonlinearRegister(historyIndex),
                new TwoLeaders(historyIndex.rollbacks()),
                new FalseHealth(),
                new UnreportedLoss(historyIndex),
                new UnexpectedExit(historyIndex),
                new SlowRecovery(historyIndex));
    }

    private static CheckResult.Outcome outcome(List<Verdict> verdicts, List<String> voidReasons) {
        if (verdicts.stream().anyMatch(Verdict.Found.class::isInstance)) {
            return CheckResult.Outcome.FAILED;
        }
        return voidReasons.isEmpty() ? CheckResult.Outcome.PASSED : CheckResult.Outcome.VOID;
    }

    private static RunStatistics statistics(HistoryIndex historyIndex, Coverage allowances, Availability availability) {
        Records records = historyIndex.records();
        long acknowledged = 0;
        long rejected = 0;
        for (int record = 0; record < records.count(); record++) {
            acknowledged += records.isAcknowledged(record) ? 1 : 0;
            rejected += records.isRejected(record) ? 1 : 0;
        }
        return new RunStatistics(
                historyIndex.endNs(),
                records.count() + historyIndex.recordsReturned(),
                records.count(),
                acknowledged,
                rejected,
                records.count() - acknowledged - rejected,
                historyIndex.recordsReturned(),
                historyIndex.faultCount(),
                historyIndex.faultsByName(),
                historyIndex.elections().count(),
                allowances.get(Allowance.LOST_WITH_LEADER),
                allowances.get(Allowance.DUPLICATE_WITHOUT_IDEMPOTENCE),
                historyIndex.transactions().outcomes(),
                availability.acknowledged());
    }
}
