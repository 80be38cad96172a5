package dev.balsa.bench.paired;

import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.ThreadTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;

/** Runs one workload in cycles. A cycle has a slice for each arm, in random order. */
final class Cycles {
    /** A slice whose brokers may still be doing deferred work. */
    private record Open(Arm arm, ThreadTimes.Start brokers, Function<ThreadTimes, Slice> slice) {}

    private final List<Arm> arms;
    private final Map<LogCluster, SlicedLoad> loads;
    private final Map<LogCluster, List<Long>> pids = new HashMap<>();
    private final Map<LogCluster, Open> open = new HashMap<>();
    private final Map<Arm, List<Slice>> slices = new HashMap<>();
    private final Random random = new Random(1);

    Cycles(List<Arm> arms, Map<LogCluster, SlicedLoad> loads) throws IOException {
        this.arms = arms;
        this.loads = loads;
        for (Arm arm : arms) {
            pids.put(arm.cluster(), arm.cluster().pids());
            slices.put(arm, new ArrayList<>());
        }
    }

    void runCycle() throws Exception {
        List<Arm> order = new ArrayList<>(arms);
        Collections.shuffle(order, random);
        for (Arm arm : order) {
            runSlice(arm);
        }
    }

    private void runSlice(Arm arm) throws Exception {
        ThreadTimes.Start brokers = ThreadTimes.start(Objects.requireNonNull(pids.get(arm.cluster())));
        Open previous = open.remove(arm.cluster());
        if (previous != null) {
            close(previous, previous.brokers().until(brokers));
        }
        arm.activate();
        double clientBefore = Machine.ownCpuSeconds();
        double otherBefore = otherCpuSeconds();
        Slice.Work work = Objects.requireNonNull(loads.get(arm.cluster())).runSlice();
        double client = Machine.ownCpuSeconds() - clientBefore;
        if (arm.cluster().leavesDirtyPages()) {
            Machine.flushPageCache();
        }
        double other = otherCpuSeconds() - otherBefore;
        open.put(arm.cluster(), new Open(arm, brokers, times -> new Slice(work, times, client, other)));
    }

    private double otherCpuSeconds() {
        return Machine.busySeconds()
                - Machine.ownCpuSeconds()
                - pids.values().stream().mapToDouble(Machine::cpuSeconds).sum();
    }

    private void close(Open slice, ThreadTimes brokers) {
        Objects.requireNonNull(slices.get(slice.arm())).add(slice.slice().apply(brokers));
    }

    /** Ends the last slice of each cluster. */
    void finish() {
        open.values().forEach(slice -> close(slice, slice.brokers().untilNow()));
        open.clear();
    }

    /** Returns the JIT compilers' share of the brokers' CPU time. */
    double compilerShare(Arm arm) {
        return Slice.perRecord(slices(arm), slice -> slice.brokers().compilerSeconds())
                / Slice.perRecord(slices(arm), slice -> slice.brokers().cpuSeconds());
    }

    /** Returns the arm's slices of the cycles that are complete for all arms. */
    List<Slice> slices(Arm arm) {
        int complete = slices.values().stream().mapToInt(List::size).min().orElseThrow();
        return List.copyOf(Objects.requireNonNull(slices.get(arm)).subList(0, complete));
    }
}
