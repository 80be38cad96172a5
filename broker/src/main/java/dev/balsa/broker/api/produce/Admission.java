package dev.balsa.broker.api.produce;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;

/**
 * A broker's admission control, which makes writes wait outside the event loops so that the queues of those stay short.
 * Each loop has its own {@link AdmissionQueue}, so a busy loop delays no other. Thread-safe.
 */
public final class Admission implements MetricSource {
    private static final long LONG_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How the wait of a write has ended. */
    enum Outcome {
        ADMITTED,
        EXPIRED,
        DISCONNECTED
    }

    private final List<AdmissionQueue> queues;
    private final ToIntFunction<RaftGroupId> loopNumber;
    private final MonotonicClock clock;

    private final Map<Outcome, Long> outcomes = new EnumMap<>(Outcome.class);
    private double waitSeconds;
    private long lastLongWaitNanos;

    /**
     * @param loops each runs a task after the events that are already queued on one event loop
     * @param loopNumber the position in that list of a group's loop
     */
    public Admission(List<Executor> loops, ToIntFunction<RaftGroupId> loopNumber, MonotonicClock clock) {
        this.queues =
                loops.stream().map(loop -> new AdmissionQueue(loop, clock)).toList();
        this.loopNumber = loopNumber;
        this.clock = clock;
        this.lastLongWaitNanos = clock.nanos() - RECENT_NANOS;
    }

    AdmissionQueue queueOf(RaftGroupId group) {
        return queues.get(loopNumber.applyAsInt(group));
    }

    List<AdmissionQueue> queues() {
        return queues;
    }

    synchronized void onWaitEnded(long sinceNanos, Outcome outcome) {
        long nowNanos = clock.nanos();
        outcomes.merge(outcome, 1L, Long::sum);
        waitSeconds += (nowNanos - sinceNanos) / Samples.NANOS_PER_SECOND;
        if (nowNanos - sinceNanos >= LONG_WAIT_NANOS) {
            lastLongWaitNanos = nowNanos;
        }
    }

    /** Whether a wait of 100 ms or more has ended in the last second. */
    public synchronized boolean isDelaying() {
        return clock.nanos() - lastLongWaitNanos < RECENT_NANOS;
    }

    @Override
    public synchronized void collect(Samples samples) {
        samples.add(
                Metric.ADMISSION_WAITING_BATCHES,
                queues.stream().mapToInt(AdmissionQueue::size).sum());
        for (Outcome outcome : Outcome.values()) {
            samples.add(
                    Metric.ADMISSION_DELAYED_BATCHES,
                    outcomes.getOrDefault(outcome, 0L).doubleValue(),
                    Samples.label(outcome));
        }
        samples.add(Metric.ADMISSION_WAIT_SECONDS, waitSeconds);
    }
}
