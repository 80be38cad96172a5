package dev.balsa.chaos.check;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryFormatException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Looks for every {@link Anomaly} in a history. */
public final class Judge {
    private Judge() {}

    /**
     * Reads the history twice. Takes memory for each record sent and each operation under way, and time near linear in both.
     *
     * @throws HistoryFormatException if a line breaks the format, or operations do not belong together
     */
    public static Judgement judge(History history) throws IOException {
        RunFacts facts = RunFacts.of(history);
        Duplicate duplicate = new Duplicate(facts);
        LostLeaderWrite lostLeaderWrite = new LostLeaderWrite(facts);
        List<Checker> checkers = checkers(facts, duplicate, lostLeaderWrite);
        Availability availability = new Availability(facts);
        Timeline timeline = new Timeline(facts);
        List<Observer> observers = new ArrayList<>(checkers);
        observers.add(availability);
        observers.add(timeline);
        Replay.run(history, observers, facts.steps());
        List<Verdict> verdicts = checkers.stream().map(Checker::verdict).toList();
        if (!facts.rollbacks().isEmpty()) {
            verdicts = allowingFor(facts.rollbacks(), history, verdicts);
        }
        List<String> voidReasons = VoidRun.reasons(facts);
        return new Judgement(
                history.header(),
                outcome(verdicts, voidReasons),
                voidReasons,
                verdicts,
                figures(facts, duplicate, lostLeaderWrite, availability),
                availability.faults(facts.endNs()),
                availability.windows(),
                timeline,
                facts.steps().count());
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
        RunFacts facts = RunFacts.of(history);
        List<Checker> checkers = checkers(facts, new Duplicate(facts), new LostLeaderWrite(facts));
        Replay.run(history, checkers, facts.steps());
        return checkers.stream().map(Checker::verdict).toList();
    }

    /** In the order of {@link Anomaly}. */
    private static List<Checker> checkers(RunFacts facts, Duplicate duplicate, LostLeaderWrite lostLeaderWrite) {
        return List.of(
                new LostWrite(facts),
                new Unseen(facts),
                lostLeaderWrite,
                new Unread(facts),
                duplicate,
                new InconsistentOffsets(facts),
                new RefusedWriteSeen(facts),
                new InventedRecord(facts),
                new WeakAcknowledgement(),
                new InternalNonmonotonicPoll(facts),
                new InternalPollSkip(facts),
                new NonmonotonicPoll(facts),
                new PollSkip(facts),
                new InternalNonmonotonicSend(facts),
                new NonmonotonicSend(facts),
                new NonlinearOrder(facts),
                new HighWatermarkRegress(),
                new ReadPastHighWatermark(),
                new StaleEndOffset(),
                new DualOwner(),
                new StaleCommit(),
                new OffsetRegress(facts),
                new CommittedTooFar(),
                new NonlinearRegister(facts),
                new TwoLeaders(),
                new FalseHealth(),
                new UnreportedLoss(facts),
                new UnexpectedExit(facts),
                new SlowRecovery(facts));
    }

    private static Judgement.Outcome outcome(List<Verdict> verdicts, List<String> voidReasons) {
        if (verdicts.stream().anyMatch(Verdict.Found.class::isInstance)) {
            return Judgement.Outcome.FAILED;
        }
        return voidReasons.isEmpty() ? Judgement.Outcome.PASSED : Judgement.Outcome.VOID;
    }

    private static Figures figures(
            RunFacts facts, Duplicate duplicate, LostLeaderWrite lostLeaderWrite, Availability availability) {
        Records records = facts.records();
        long acknowledged = 0;
        long refused = 0;
        for (int record = 0; record < records.count(); record++) {
            acknowledged += records.isAcknowledged(record) ? 1 : 0;
            refused += records.isRefused(record) ? 1 : 0;
        }
        return new Figures(
                facts.endNs(),
                records.count() + facts.recordsReturned(),
                records.count(),
                acknowledged,
                refused,
                records.count() - acknowledged - refused,
                facts.recordsReturned(),
                facts.faultCount(),
                facts.faultsByName(),
                facts.elections().count(),
                lostLeaderWrite.allowed(),
                duplicate.allowed(),
                availability.acknowledged());
    }
}
