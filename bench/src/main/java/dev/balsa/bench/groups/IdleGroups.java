package dev.balsa.bench.groups;

import com.sun.management.OperatingSystemMXBean;
import dev.balsa.raft.ReplicaId;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ToLongFunction;

/**
 * {@code bench/groups [COUNT...]}: measures the overhead of idle Raft groups on three in-process hosts. Timers have
 * production values; disk and network are stubbed.
 */
public final class IdleGroups {
    private static final int BROKERS = 3;
    private static final int WARM_UP_SECONDS = 20;
    private static final int MEASURED_SECONDS = 30;
    private static final int TIMEOUT_SECONDS = 300;
    private static final int START_BATCH_SIZE = 500;

    /** Cumulative counters of all brokers. */
    private record Counters(
            long processNanos, List<Long> loopNanos, long frames, long messages, long heartbeats, long dropped) {}

    private final OperatingSystemMXBean system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private final List<HostUnderTest> hosts = new ArrayList<>();
    private final int groups;

    private IdleGroups(int groups) {
        this.groups = groups;
    }

    public static void main(String[] arguments) throws InterruptedException {
        List<Integer> counts = new ArrayList<>();
        for (String argument : arguments) {
            counts.add(Integer.valueOf(argument));
        }
        if (counts.isEmpty()) {
            counts.addAll(List.of(1_000, 10_000));
        }
        System.out.println(
                "| idle groups | CPU of a broker's loop, worst | CPU of the process / 3 | memory per replica"
                        + " | heartbeats/s per broker | messages/s per broker | frames/s per broker | dropped | changes of role |");
        System.out.println("|---|---|---|---|---|---|---|---|---|");
        for (int count : counts) {
            System.out.println(new IdleGroups(count).measure());
        }
    }

    private String measure() throws InterruptedException {
        List<ReplicaId> voters = new ArrayList<>();
        for (int broker = 1; broker <= BROKERS; broker++) {
            voters.add(new ReplicaId(broker, new UUID(1, broker)));
        }
        voters.forEach(voter -> hosts.add(new HostUnderTest(voter)));
        hosts.forEach(from -> hosts.stream().filter(to -> to != from).forEach(from::connect));
        long emptyBytes = usedBytes();
        LongAdder roleChanges = new LongAdder();
        for (int first = 1; first <= groups; first += START_BATCH_SIZE) {
            startBatch(first, Math.min(groups, first + START_BATCH_SIZE - 1), voters, roleChanges);
        }
        sleepSeconds(WARM_UP_SECONDS);
        long changesBefore = roleChanges.sum();
        Counters before = read();
        long startedNanos = System.nanoTime();
        sleepSeconds(MEASURED_SECONDS);
        Counters after = read();
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        long changes = roleChanges.sum() - changesBefore;
        // Measured last, because a full GC would distort the CPU time.
        long replicaBytes = (usedBytes() - emptyBytes) / ((long) groups * BROKERS);
        hosts.forEach(HostUnderTest::close);
        return row(before, after, seconds, replicaBytes, changes);
    }

    /** Starts groups in batches, as topic creation does. Mass elections are not the subject here. */
    private void startBatch(int first, int last, List<ReplicaId> voters, LongAdder roleChanges)
            throws InterruptedException {
        CountDownLatch ready = new CountDownLatch((last - first + 1) * BROKERS);
        for (int group = first; group <= last; group++) {
            for (HostUnderTest host : hosts) {
                host.start(group, voters, ready, roleChanges);
            }
        }
        if (!ready.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    ready.getCount() + " replicas of groups " + first + " to " + last + " have committed nothing");
        }
    }

    private String row(Counters before, Counters after, double seconds, long replicaBytes, long changes) {
        double worstLoop = 0;
        for (int i = 0; i < BROKERS; i++) {
            worstLoop = Math.max(worstLoop, (after.loopNanos.get(i) - before.loopNanos.get(i)) / 1e9 / seconds);
        }
        return String.format(
                Locale.ROOT,
                "| %,d | %.1f %% | %.1f %% | %.1f KiB | %,.0f | %,.0f | %,.0f | %d | %d |",
                groups,
                100 * worstLoop,
                100 * (after.processNanos - before.processNanos) / 1e9 / seconds / BROKERS,
                replicaBytes / 1024.0,
                (after.heartbeats - before.heartbeats) / seconds / BROKERS,
                (after.messages - before.messages) / seconds / BROKERS,
                (after.frames - before.frames) / seconds / BROKERS,
                after.dropped - before.dropped,
                changes);
    }

    private Counters read() {
        return new Counters(
                system.getProcessCpuTime(),
                hosts.stream().map(HostUnderTest::loopNanos).toList(),
                sum(MemoryLink::frames),
                sum(MemoryLink::messages),
                sum(MemoryLink::heartbeats),
                sum(MemoryLink::dropped));
    }

    private long sum(ToLongFunction<MemoryLink> counter) {
        return hosts.stream().map(HostUnderTest::link).mapToLong(counter).sum();
    }

    /** Sleeps on a latch that is never released. */
    private static void sleepSeconds(int seconds) throws InterruptedException {
        boolean isCounted = new CountDownLatch(1).await(seconds, TimeUnit.SECONDS);
        if (isCounted) {
            throw new IllegalStateException("the latch was released unexpectedly");
        }
    }

    private static long usedBytes() {
        // The second GC frees objects that the first left to reference processing.
        System.gc();
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
