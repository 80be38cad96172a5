package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.plan.FaultKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The {@code wipe-two-disks} faults. A forced recovery moves a committed offset that is beyond the end of its partition
 * back to that end. Workloads commit such offsets, because they commit counters and not positions.
 */
final class ForcedRecoveries {
    /** @param ends by partition, the offset up to which records were acknowledged before the fault */
    private record Recovery(long beginLine, long healLine, Map<String, Long> ends) {}

    private final List<Recovery> recoveries = new ArrayList<>();
    private final Map<String, Long> ends = new HashMap<>();

    void acknowledged(String partition, Response.Sent sent) {
        if (sent.reached() == AckLevel.ALL && sent.offsets().length > 0) {
            ends.merge(partition, sent.offsets()[sent.offsets().length - 1] + 1, Math::max);
        }
    }

    void add(long line, HistoryEvent.Fault fault) {
        if (!fault.name().equals(FaultKind.WIPE_TWO_DISKS.text())) {
            return;
        }
        if (fault.phase() == FaultPhase.BEGIN) {
            recoveries.add(new Recovery(line, Long.MAX_VALUE, Map.copyOf(ends)));
        } else if (fault.phase() == FaultPhase.HEAL && !recoveries.isEmpty()) {
            Recovery last = recoveries.removeLast();
            recoveries.add(new Recovery(last.beginLine(), line, last.ends()));
        }
    }

    /** Returns the lowest value that an offset, committed no earlier than one line, may have at another. */
    long lowest(String partition, long offset, long fromLine, long toLine) {
        long lowest = offset;
        for (Recovery recovery : recoveries) {
            if (recovery.beginLine() < toLine && fromLine < recovery.healLine()) {
                lowest = Math.min(lowest, recovery.ends().getOrDefault(partition, 0L));
            }
        }
        return lowest;
    }
}
