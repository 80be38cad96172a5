package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Aggregates a run's traffic into equal time slices, in bounded memory. */
public final class Timeline implements Observer {
    /** Number of slices per run. */
    public static final int SLICES = 240;

    private static final int MAX_MARKS = 5_000;

    private final long sliceNs;
    private final Map<String, Traffic> partitions = new TreeMap<>();
    private final List<Mark> marks = new ArrayList<>();

    Timeline(HistoryIndex historyIndex) {
        this.sliceNs = historyIndex.endNs() / SLICES + 1;
    }

    /** Record counts of one partition by slice. */
    public static final class Traffic {
        private final long[] acknowledged = new long[SLICES];
        private final long[] rejected = new long[SLICES];
        private final long[] unknown = new long[SLICES];
        private final long[] read = new long[SLICES];

        public long[] acknowledged() {
            return acknowledged.clone();
        }

        public long[] rejected() {
            return rejected.clone();
        }

        public long[] unknown() {
            return unknown.clone();
        }

        public long[] read() {
            return read.clone();
        }
    }

    /** An instantaneous event. */
    public sealed interface Mark {
        long timeNs();

        record Election(long timeNs, String partition, int broker, long term) implements Mark {}

        record Phase(long timeNs, HistoryEvent.Phase phase) implements Mark {}

        record Exit(long timeNs, int broker, int exitCode, boolean isExpected) implements Mark {}
    }

    private Traffic traffic(String partition) {
        return partitions.computeIfAbsent(partition, name -> new Traffic());
    }

    private int slice(HistoryLine line) {
        return (int) (line.timeNs() / sliceNs);
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (operation.request() instanceof Request.Send send) {
            traffic(send.partition()).acknowledged[slice(line)] += send.values().length;
        } else if (response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                traffic(batch.partition()).read[slice(line)] += batch.offsets().length;
            }
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Send send) {
            traffic(send.partition()).rejected[slice(line)] += send.values().length;
        }
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Send send) {
            traffic(send.partition()).unknown[slice(line)] += send.values().length;
        }
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (marks.size() >= MAX_MARKS) {
            return;
        }
        switch (event) {
            case HistoryEvent.Elected elected ->
                marks.add(new Mark.Election(line.timeNs(), elected.partition(), elected.broker(), elected.term()));
            case HistoryEvent.PhaseBegan(HistoryEvent.Phase phase) -> marks.add(new Mark.Phase(line.timeNs(), phase));
            case HistoryEvent.BrokerExited exited ->
                marks.add(new Mark.Exit(line.timeNs(), exited.broker(), exited.exitCode(), exited.isExpected()));
            default -> {}
        }
    }

    public long sliceNs() {
        return sliceNs;
    }

    /** Returns the traffic by partition name. */
    public Map<String, Traffic> partitions() {
        return partitions;
    }

    public List<Mark> marks() {
        return marks;
    }
}
