package dev.balsa.broker.http.metrics;

import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Detects stalled threads and disks: it keeps one probe in flight for each and reports the age of the pending ones.
 * Call {@link #poll} from one thread; the other methods are thread-safe.
 */
public final class Watchdog implements MetricSource {
    public enum Component {
        EVENT_LOOP,
        DISK
    }

    /**
     * @param name the subject of a sentence, such as "the control thread"
     * @param start must not block; the result completes when the target has responded
     */
    public record Probe(Component component, String name, Supplier<Future<?>> start) {}

    private record Attempt(Probe probe, long startNanos, Future<?> response) {}

    private final MonotonicClock clock;
    private volatile List<Attempt> attempts;

    public Watchdog(List<Probe> probes, MonotonicClock clock) {
        this.clock = clock;
        attempts = probes.stream().map(Watchdog::completed).toList();
    }

    /** Repeats each probe that has completed. */
    public void poll() {
        attempts = attempts.stream()
                .map(last -> last.response().isDone() ? start(last.probe()) : last)
                .toList();
    }

    private Attempt start(Probe probe) {
        try {
            return new Attempt(probe, clock.nanos(), probe.start().get());
        } catch (RejectedExecutionException _) {
            // The broker is shutting down.
            return completed(probe);
        }
    }

    private static Attempt completed(Probe probe) {
        return new Attempt(probe, 0, CompletableFuture.completedFuture(null));
    }

    /** Describes everything that has not responded for at least this long. */
    public List<String> stalls(Duration threshold) {
        List<String> stalls = new ArrayList<>();
        for (Attempt attempt : attempts) {
            Duration age = Duration.ofNanos(ageNanos(attempt));
            if (age.compareTo(threshold) >= 0) {
                stalls.add(attempt.probe().name() + " has not responded for " + age.toSeconds() + " s");
            }
        }
        return stalls;
    }

    @Override
    public void collect(Samples samples) {
        Map<Component, Long> longest = new EnumMap<>(Component.class);
        attempts.forEach(attempt -> longest.merge(attempt.probe().component(), ageNanos(attempt), Math::max));
        longest.forEach((component, nanos) ->
                samples.add(Metric.STALL_SECONDS, nanos / Samples.NANOS_PER_SECOND, Samples.label(component)));
    }

    private long ageNanos(Attempt attempt) {
        return attempt.response().isDone() ? 0 : clock.nanos() - attempt.startNanos();
    }
}
