package dev.balsa.chaos.check;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryFormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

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
        Duplicate duplicate = new Duplicate(historyIndex);
        LostLeaderWrite lostLeaderWrite = new LostLeaderWrite(historyIndex);
        List<Checker> checkers = checkers(historyIndex, duplicate, lostLeaderWrite);
        Availability availability = new Availability(historyIndex);
        Timeline timeline = new Timeline(historyIndex);
        List<Observer> observers = new ArrayList<>(checkers);
        observers.add(availability);
        observers.add(timeline);
        Replay.run(history, observers, historyIndex.steps());
        List<Verdict> verdicts = checkers.stream().map(Checker::verdict).toList();
        if (!historyIndex.rollbacks().isEmpty()) {
            verdicts = allowingFor(historyIndex.rollbacks(), history, verdicts);
        }
        List<String> voidReasons = VoidRun.reasons(historyIndex);
        return new CheckResult(
                history.header(),
                outcome(verdicts, voidReasons),
                voidReasons,
                verdicts,
                statistics(historyIndex, duplicate, lostLeaderWrite, availability),
                availability.faults(historyIndex.endNs()),
                availability.windows(),
                timeline,
                historyIndex.steps().count());
    }

    /** Checks each property again on the part of the history in which it must hold despite the rollbacks. */
    private static List<Verdict> allowingFor(UnwitnessedRollbacks rollbacks, History history, List<Verdict> strict)
            throws IOException {
        List<Verdict> masked = verdicts(rollbacks.masked(history));
        List<Verdict> verdicts = new ArrayList<>(verdicts(rollbacks.before(history)));
        for (int i = 0; i < verdicts.size(); i++) {
            Anomaly anomaly = verdicts.get(i).anomaly();
            if (UnwitnessedRollbacks.CHECKED_THROUGHOUT.contains(anomaly)) {
                verdicts.set(i, strict.get(i));
            } else if (UnwitnessedRollbacks.CHECKED_AFTERWARDS.contains(anomaly)) {
                verdicts.set(i, masked.get(i));
            }
        }
        return List.copyOf(verdicts);
    }

    private static List<Verdict> verdicts(History history) throws IOException {
        HistoryIndex historyIndex = HistoryIndex.of(history);
        List<Checker> checkers = checkers(historyIndex, new Duplicate(historyIndex), new LostLeaderWrite(historyIndex));
        Replay.run(history, checkers, historyIndex.steps());
        return checkers.stream().map(Checker::verdict).toList();
    }

    /** Returns the checkers in {@link Anomaly} order. */
    private static List<Checker> checkers(
            HistoryIndex historyIndex, Duplicate duplicate, LostLeaderWrite lostLeaderWrite) {
        return List.of(
                new LostWrite(historyIndex),
                new Unseen(historyIndex),
                lostLeaderWrite,
                new Unread(historyIndex),
                duplicate,
                new InconsistentOffsets(historyIndex),
                new RefusedWriteSeen(historyIndex),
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
                new DualOwner(),
                new StaleCommit(),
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
                new TwoLeaders(),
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

    private static RunStatistics statistics(
            HistoryIndex historyIndex,
            Duplicate duplicate,
            LostLeaderWrite lostLeaderWrite,
            Availability availability) {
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
                lostLeaderWrite.allowed(),
                duplicate.allowed(),
                historyIndex.transactions().outcomes(),
                availability.acknowledged());
    }
}
