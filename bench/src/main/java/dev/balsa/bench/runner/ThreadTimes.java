package dev.balsa.bench.runner;

import java.io.File;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The CPU time that some processes have used in a period.
 *
 * @param seconds the length of the period
 * @param cpuSeconds user plus system time, including that of threads that have ended
 * @param cpuSecondsByName of the threads that still run, by the first 15 characters of the name, with N for a number
 */
public record ThreadTimes(double seconds, double cpuSeconds, Map<String, Double> cpuSecondsByName) {
    /** The name of the JIT compilers' threads. */
    public static final String COMPILERS = "CN CompilerThre";

    /** The counters of some processes at one moment. */
    public record Start(List<Long> pids, Map<String, String> statByThread, double cpuSeconds, long nanos) {
        public ThreadTimes untilNow() {
            return until(start(pids));
        }

        /** @param end of the same processes */
        public ThreadTimes until(Start end) {
            Map<String, Double> byName = new TreeMap<>();
            end.statByThread.forEach((thread, stat) -> {
                String earlier = statByThread.get(thread);
                byName.merge(
                        stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'))
                                .replaceAll("\\d+", "N"),
                        Machine.parseCpuSeconds(stat) - (earlier == null ? 0 : Machine.parseCpuSeconds(earlier)),
                        Double::sum);
            });
            return new ThreadTimes((end.nanos - nanos) / 1e9, end.cpuSeconds - cpuSeconds, byName);
        }
    }

    /** Begins a period. The processes must outlive it. */
    public static Start start(List<Long> pids) {
        return new Start(pids, statByThread(pids), Machine.cpuSeconds(pids), System.nanoTime());
    }

    /** Measures while the step runs. */
    public static ThreadTimes during(List<Long> pids, Trial.Step step) throws Exception {
        Start start = start(pids);
        step.run();
        return start.untilNow();
    }

    private static Map<String, String> statByThread(List<Long> pids) {
        Map<String, String> stats = new HashMap<>();
        for (long pid : pids) {
            for (String thread :
                    Objects.requireNonNull(new File("/proc/" + pid + "/task").list(), "a broker has exited")) {
                try {
                    stats.put(thread, Machine.read(pid + "/task/" + thread + "/stat"));
                } catch (UncheckedIOException ended) {
                    // Its time is still part of the total.
                }
            }
        }
        return stats;
    }

    /** Returns the time of the JIT compilers, which is a small part of the total once the JVMs are warm. */
    public double compilerSeconds() {
        return cpuSecondsByName.getOrDefault(COMPILERS, 0.0);
    }

    /** Adds the load of all processes together, and that of their JIT compilers. */
    public void addLoad(Trial trial, String period) {
        trial.add(period + ": CPU of all brokers, % of a core", 100 * cpuSeconds / seconds);
        trial.add(period + ": CPU of their JIT compilers, % of a core", 100 * compilerSeconds() / seconds);
    }
}
