package dev.balsa.chaos.simulated;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.history.WorkloadProgress;
import dev.balsa.simulation.engine.Trace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The history of a simulated run, which is short enough to keep in memory. */
final class SimulatedHistory implements HistoryRecorder {
    private record Recorded(HistoryHeader header, List<HistoryLine> lines) implements History {
        @Override
        public void forEach(Sink sink) throws IOException {
            for (HistoryLine line : lines) {
                sink.line(line);
            }
        }
    }

    private final SimulatedWorld world;
    private final HistoryHeader header;
    private final List<HistoryLine> lines = new ArrayList<>();
    private final WorkloadProgress workloads = new WorkloadProgress();
    private long nextOperation = 1;
    private long acknowledged;
    private int inFlight;

    SimulatedHistory(SimulatedWorld world, HistoryHeader header) {
        this.world = world;
        this.header = header;
    }

    /** Returns the lines so far. A result may keep them, since they do not refer to the cluster and its disks. */
    History recorded() {
        return new Recorded(header, List.copyOf(lines));
    }

    /** Returns the number of records acknowledged so far. */
    long acknowledged() {
        return acknowledged;
    }

    /** Whether every operation has an outcome. That of a crashed client never gets one. */
    boolean isComplete() {
        return inFlight == 0;
    }

    /** Whether every workload has as many successful operations as the checker requires. */
    boolean hasEnoughSuccesses() {
        return workloads.hasEnoughSuccesses();
    }

    @Override
    public void event(HistoryEvent event) {
        workloads.observe(event);
        inFlight += switch (event) {
            case HistoryEvent.Invoked _ -> 1;
            case HistoryEvent.Succeeded _, HistoryEvent.Rejected _, HistoryEvent.Unknown _ -> -1;
            default -> 0;
        };
        long timeNs = TimeUnit.MICROSECONDS.toNanos(world.queue().nowUs());
        lines.add(new HistoryLine(lines.size() + 2, timeNs, event));
        world.trace().record(Trace.NO_NODE, event.getClass().getSimpleName(), lines.size(), event);
    }

    @Override
    public long invoked(int process, Request request) {
        long operation = nextOperation++;
        event(new HistoryEvent.Invoked(process, operation, request));
        return operation;
    }

    @Override
    public void succeeded(int process, long operation, Request request, Response response) {
        if (response instanceof Response.Sent && request instanceof Request.Send send) {
            acknowledged += send.values().length;
        }
        HistoryRecorder.super.succeeded(process, operation, request, response);
    }
}
