package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.Phase;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Measures the windows in which a partition had pending sends but acknowledged none. A window runs from the later of
 * the last acknowledgement and the first pending send to the next acknowledgement. Sends with acks=0 are ignored.
 */
final class Availability implements Observer {
    private static final long NS_PER_MS = 1_000_000;
    /** A window is also attributed to faults that ended at most this long before it. */
    private static final long FAULT_GRACE_NS = 1_000 * NS_PER_MS;

    private static final int MAX_WINDOWS = 10_000;

    private final long gapNs;
    private final Map<String, Partition> partitions = new TreeMap<>();
    private final Map<Integer, FaultInterval> open = new LinkedHashMap<>();
    private final List<FaultInterval> faults = new ArrayList<>();
    private final List<Unavailability> windows = new ArrayList<>();
    private final Map<Long, Request.Send> inFlight = new HashMap<>();

    Availability(HistoryIndex historyIndex) {
        this.gapNs = historyIndex.header().limits().gapMs() * NS_PER_MS;
    }

    private static final class Partition {
        private static final long NEVER = -1;

        private int waiting;
        private long waitingSinceNs = NEVER;
        private long lastOutcomeNs;
        private long acknowledged;

        /** The first send after an acknowledgement opens a window; a failed send does not close it. */
        void sent(long timeNs) {
            waiting++;
            if (waitingSinceNs == NEVER) {
                waitingSinceNs = timeNs;
            }
        }

        void failed(long timeNs) {
            waiting--;
            lastOutcomeNs = timeNs;
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Send send && send.acks() != AckLevel.NONE) {
            inFlight.put(operation.number(), send);
            partition(send).sent(line.timeNs());
        }
    }

    private Partition partition(Request.Send send) {
        return partitions.computeIfAbsent(send.partition(), name -> new Partition());
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        Request.Send send = inFlight.remove(operation.number());
        if (send == null) {
            return;
        }
        Partition partition = partition(send);
        partition.acknowledged++;
        partition.waiting--;
        close(send.partition(), partition, line.timeNs(), false);
        partition.waitingSinceNs = partition.waiting > 0 ? line.timeNs() : Partition.NEVER;
        partition.lastOutcomeNs = line.timeNs();
    }

    private void close(String name, Partition partition, long untilNs, boolean isOpen) {
        long fromNs = partition.waitingSinceNs;
        if (fromNs != Partition.NEVER && untilNs - fromNs >= gapNs && windows.size() < MAX_WINDOWS) {
            windows.add(new Unavailability(name, fromNs, untilNs, isOpen, faultsDuring(fromNs, untilNs)));
        }
    }

    private List<Integer> faultsDuring(long fromNs, long untilNs) {
        List<Integer> ids = new ArrayList<>();
        for (FaultInterval fault : faults) {
            if (fault.beginNs() <= untilNs && fault.endNs() + FAULT_GRACE_NS >= fromNs) {
                ids.add(fault.id());
            }
        }
        for (FaultInterval fault : open.values()) {
            if (fault.beginNs() <= untilNs) {
                ids.add(fault.id());
            }
        }
        ids.sort(null);
        return ids;
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        failed(line, operation);
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        failed(line, operation);
    }

    private void failed(HistoryLine line, Operation operation) {
        Request.Send send = inFlight.remove(operation.number());
        if (send != null) {
            partition(send).failed(line.timeNs());
        }
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Fault fault) {
            switch (fault.phase()) {
                case BEGIN -> open.put(fault.id(), FaultInterval.begun(fault, line));
                case HEAL -> {
                    FaultInterval begun = open.remove(fault.id());
                    if (begun != null) {
                        faults.add(begun.ended(line.timeNs()));
                    }
                }
                case FAILED -> open.remove(fault.id());
            }
        } else if (event instanceof HistoryEvent.PhaseBegan(Phase phase)) {
            switch (phase) {
                case FINAL_READ, END -> closeAll(line.timeNs());
                case QUIET, FAULTS, HEALED -> {}
            }
        }
    }

    private void closeAll(long timeNs) {
        partitions.forEach((name, partition) -> {
            // Producers have stopped, so a window that is still open will never recover.
            close(name, partition, partition.waiting > 0 ? timeNs : partition.lastOutcomeNs, true);
            partition.waitingSinceNs = Partition.NEVER;
        });
    }

    List<Unavailability> windows() {
        return windows;
    }

    /** Returns all faults by start time. Unhealed faults end at {@code endNs}. */
    List<FaultInterval> faults(long endNs) {
        List<FaultInterval> all = new ArrayList<>(faults);
        open.values().forEach(fault -> all.add(fault.ended(endNs)));
        all.sort(FaultInterval.BY_BEGIN);
        return all;
    }

    /** Returns the number of acknowledged sends by partition. */
    Map<String, Long> acknowledged() {
        Map<String, Long> counts = new TreeMap<>();
        partitions.forEach((name, partition) -> counts.put(name, partition.acknowledged));
        return counts;
    }
}
