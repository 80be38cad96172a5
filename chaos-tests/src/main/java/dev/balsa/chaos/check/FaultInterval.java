package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import java.util.Comparator;
import java.util.List;

/** The interval during which a fault was active. */
public record FaultInterval(int id, String fault, String target, List<Integer> brokers, long beginNs, long endNs) {
    static final Comparator<FaultInterval> BY_BEGIN =
            Comparator.comparingLong(FaultInterval::beginNs).thenComparingInt(FaultInterval::id);

    static FaultInterval begun(HistoryEvent.Fault fault, HistoryLine line) {
        return new FaultInterval(
                fault.id(), fault.fault(), fault.target(), List.copyOf(fault.brokers()), line.timeNs(), line.timeNs());
    }

    FaultInterval ended(long timeNs) {
        return new FaultInterval(id, fault, target, brokers, beginNs, timeNs);
    }
}
