package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.plan.FaultKind;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Tracks the faults that destroy fsynced data. Records stored only on an affected broker may be lost. */
final class DataLossFaults {
    /** @param healedLine {@code Long.MAX_VALUE} while the fault is active */
    private record DataLoss(Set<Integer> brokers, long healedLine) {}

    private final Map<Integer, DataLoss> losses = new HashMap<>();

    void add(long line, HistoryEvent.Fault fault) {
        boolean losesData = FaultKind.ofText(fault.name())
                .filter(FaultKind::losesSyncedData)
                .isPresent();
        if (losesData && fault.phase() != FaultPhase.FAILED) {
            long healedLine = fault.phase() == FaultPhase.HEAL ? line : Long.MAX_VALUE;
            losses.put(fault.id(), new DataLoss(Set.copyOf(fault.brokers()), healedLine));
        }
    }

    /**
     * Whether the broker lost data after the given line.
     *
     * @param broker {@link Elections#UNKNOWN} matches any broker
     */
    boolean affected(int broker, long invokedLine) {
        return losses.values().stream()
                .anyMatch(loss -> loss.healedLine > invokedLine
                        && (broker == Elections.UNKNOWN || loss.brokers.contains(broker)));
    }
}
