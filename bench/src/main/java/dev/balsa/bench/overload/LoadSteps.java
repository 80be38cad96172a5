package dev.balsa.bench.overload;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.ThreadTimes;
import dev.balsa.bench.runner.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Takes a warm cluster through loads that are multiples of its capacity, and reports each. Not thread-safe. */
final class LoadSteps {
    /** A higher load has more producers, since one that is full puts no further pressure on the brokers. */
    static final int PRODUCERS_AT_CAPACITY = 4;

    static final String OFFERED = ": offered, records/s";
    static final String GOODPUT = ": goodput, records/s";
    static final String FLOOD_P99 = ": flood, p99 ms";
    static final String QUIET_P99 = ": quiet topic, p99 ms";

    private static final int NORMAL_SECONDS = 3;
    private static final int MAX_RECOVERY_SECONDS = 60;

    /** The use of its cores above which this JVM may limit the goodput. */
    private static final double MAX_CLIENT_LOAD = 0.9;

    private record Period(Histogram flood, Bystanders.Latencies beside, ThreadTimes brokers, double clientCpuSeconds) {
        double goodput() {
            return flood.getTotalCount() / brokers.seconds();
        }
    }

    private final Trial trial;
    private final List<Long> pids;
    private final Flood flood;
    private final Bystanders bystanders;
    private final int clientCores;
    private double capacity;
    private double peak;

    LoadSteps(Trial trial, List<Long> pids, Flood flood, Bystanders bystanders, int clientCores) {
        this.trial = trial;
        this.pids = pids;
        this.flood = flood;
        this.bystanders = bystanders;
        this.clientCores = clientCores;
    }

    static String label(double load) {
        return load + "x";
    }

    static int producers(double load) {
        return (int) Math.ceil(load * PRODUCERS_AT_CAPACITY);
    }

    /** @param loads ascending; the first defines normal latency, and the last is held */
    void run(List<Double> loads, double stepSeconds, double holdSeconds) throws Exception {
        findCapacity(stepSeconds);
        List<Period> steps = new ArrayList<>();
        for (double load : loads) {
            offer(load);
            trial.add(label(load) + OFFERED, load * capacity);
            trial.pause(stepSeconds / 3);
            steps.add(measure(label(load), stepSeconds));
        }
        Period last = holdSeconds > 0 ? hold(loads.getLast(), holdSeconds) : steps.getLast();
        trial.add("Goodput at the highest load, of the peak", last.goodput() / peak);
        offer(loads.getFirst());
        awaitLatencyOf(steps.getFirst());
    }

    private void findCapacity(double seconds) throws Exception {
        flood.saturate(PRODUCERS_AT_CAPACITY);
        trial.pause(seconds / 3);
        Period full = measure("Capacity", seconds);
        capacity = full.goodput();
        if (capacity == 0) {
            throw new IllegalStateException("no record was acknowledged; raise --seconds or --broker-cores");
        }
        if (full.clientCpuSeconds()
                > MAX_CLIENT_LOAD * clientCores * full.brokers().seconds()) {
            throw new IllegalStateException("the clients are the bottleneck; lower --batch-size or --broker-cores");
        }
        offer(0);
        Await.until("the pending records", () -> flood.pending() == 0);
    }

    /** Offers a multiple of the peak, since a step may have exceeded the first estimate of the capacity. */
    private Period hold(double load, double seconds) throws Exception {
        flood.offer(producers(load), load * peak / producers(load));
        trial.add("Hold" + OFFERED, load * peak);
        return measure("Hold", seconds);
    }

    private void offer(double load) {
        flood.offer(producers(load), load * capacity / Math.max(1, producers(load)));
    }

    private Period measure(String label, double seconds) throws Exception {
        Period period = observe(trial.seconds(seconds));
        peak = Math.max(peak, period.goodput());
        trial.add(label + GOODPUT, period.goodput());
        addP99(label + FLOOD_P99, period.flood());
        addP99(label + QUIET_P99, period.beside().writes());
        addP99(label + ": offset commit, p99 ms", period.beside().commits());
        addP99(label + ": health, p99 ms", period.beside().health());
        period.brokers().addLoad(trial, label);
        trial.add(
                label + ": CPU of the clients, % of a core",
                100 * period.clientCpuSeconds() / period.brokers().seconds());
        return period;
    }

    private Period observe(Duration time) throws Exception {
        Histogram acknowledged = new Histogram(3);
        bystanders.takeLatencies();
        double ownBefore = Machine.ownCpuSeconds();
        ThreadTimes brokers = ThreadTimes.during(pids, () -> {
            flood.takeLatencies();
            Await.pause(time);
            acknowledged.add(flood.takeLatencies());
        });
        return new Period(acknowledged, bystanders.takeLatencies(), brokers, Machine.ownCpuSeconds() - ownBefore);
    }

    private void addP99(String metric, Histogram nanos) {
        if (nanos.getTotalCount() > 0) {
            trial.add(metric, nanos.getValueAtPercentile(99) / 1e6);
        }
    }

    private void awaitLatencyOf(Period normal) {
        long startNanos = System.nanoTime();
        double abnormalSeconds = 0;
        int streak = 0;
        while (streak < NORMAL_SECONDS && abnormalSeconds < MAX_RECOVERY_SECONDS) {
            Await.pause(Duration.ofSeconds(1));
            Histogram quiet = bystanders.takeLatencies().writes();
            if (isNormal(flood.takeLatencies(), normal.flood())
                    && isNormal(quiet, normal.beside().writes())) {
                streak++;
            } else {
                streak = 0;
                abnormalSeconds = Await.secondsSince(startNanos);
            }
        }
        trial.add(streak == 0 ? "Latency was not yet normal after, s" : "Until latency is normal, s", abnormalSeconds);
    }

    private static boolean isNormal(Histogram now, Histogram normal) {
        return now.getTotalCount() > 0 && now.getValueAtPercentile(99) <= 2 * normal.getValueAtPercentile(99);
    }
}
