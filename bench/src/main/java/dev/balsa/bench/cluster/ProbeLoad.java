package dev.balsa.bench.cluster;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Trial;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/** Writes small records to every partition, and tracks their latency and the gaps between acknowledgements. */
public final class ProbeLoad implements AutoCloseable {
    /** The usual time between two records of a partition. */
    public static final Duration INTERVAL = Duration.ofMillis(5);

    private static final byte[] VALUE = new byte[100];

    private final Client.Producer producer;
    private final String topic;
    private final Recorder latencies = new Recorder(3);
    private final AtomicLong failures = new AtomicLong();

    /** By partition, guarded by this. Until the first acknowledgement, it holds the start of the load. */
    private final long[] lastNanos;

    private final long[] longestGapNanos;
    private volatile boolean isClosed;

    private ProbeLoad(Client.Producer producer, String topic, int partitions) {
        this.producer = producer;
        this.topic = topic;
        this.lastNanos = new long[partitions];
        this.longestGapNanos = new long[partitions];
        Arrays.fill(lastNanos, System.nanoTime());
    }

    /**
     * Starts an open-loop load, which writes to the partitions in turn, evenly spaced. Latency counts from the time at
     * which a record was due, which avoids coordinated omission. The load closes the producer.
     *
     * @param interval between two records of one partition
     */
    public static ProbeLoad paced(Client.Producer producer, String topic, int partitions, Duration interval) {
        ProbeLoad load = new ProbeLoad(producer, topic, partitions);
        Thread.ofPlatform().name("probe").daemon().start(() -> {
            long dueNanos = System.nanoTime();
            for (int partition = 0; !load.isClosed; partition = (partition + 1) % partitions) {
                dueNanos += interval.toNanos() / partitions;
                LockSupport.parkNanos(dueNanos - System.nanoTime());
                var _ = load.send(partition, Math.min(dueNanos, System.nanoTime()));
            }
        });
        return load;
    }

    /** Starts a closed-loop load: a partition has one record in flight, and pauses for {@link #INTERVAL} after it. */
    public static ProbeLoad sequential(Client.Producer producer, String topic, int partitions) {
        ProbeLoad load = new ProbeLoad(producer, topic, partitions);
        IntStream.range(0, partitions)
                .forEach(partition -> Thread.ofPlatform()
                        .name("probe-" + partition)
                        .daemon()
                        .start(() -> {
                            while (!load.isClosed) {
                                load.send(partition, System.nanoTime()).join();
                                LockSupport.parkNanos(INTERVAL.toNanos());
                            }
                        }));
        return load;
    }

    /** The future completes normally even if the record fails, which leaves a gap. */
    private CompletableFuture<Void> send(int partition, long dueNanos) {
        CompletableFuture<Void> write;
        try {
            write = producer.send(topic, partition, VALUE);
        } catch (RuntimeException e) {
            write = CompletableFuture.failedFuture(e);
        }
        return write.thenRun(() -> onAcknowledged(partition, dueNanos)).exceptionally(failure -> {
            if (!isClosed && failures.getAndIncrement() == 0) {
                System.err.println("The first write to fail: " + failure);
            }
            return null;
        });
    }

    private synchronized void onAcknowledged(int partition, long dueNanos) {
        long nowNanos = System.nanoTime();
        latencies.recordValue(nowNanos - dueNanos);
        longestGapNanos[partition] = Math.max(longestGapNanos[partition], nowNanos - lastNanos[partition]);
        lastNanos[partition] = nowNanos;
    }

    /** Forgets the gaps that have ended. */
    public synchronized void resetGaps() {
        Arrays.fill(longestGapNanos, 0);
    }

    /** Returns the longest time without an acknowledgement since {@link #resetGaps}, including the current one. */
    public synchronized long longestGapNanos(int partition) {
        return Math.max(longestGapNanos[partition], System.nanoTime() - lastNanos[partition]);
    }

    public double longestGapMs(IntPredicate partitions) {
        return IntStream.range(0, lastNanos.length)
                        .filter(partitions)
                        .mapToLong(this::longestGapNanos)
                        .max()
                        .orElseThrow()
                / 1e6;
    }

    /** Returns the number of partitions that have acknowledged a record after this moment. */
    public synchronized long acknowledgedAfter(long sinceNanos) {
        return Arrays.stream(lastNanos).filter(nanos -> nanos - sinceNanos > 0).count();
    }

    /** Waits until every partition has acknowledged a record after this moment. */
    public void awaitAcknowledgedAfter(long sinceNanos) {
        Await.until("an acknowledgement from every partition", () -> acknowledgedAfter(sinceNanos) == lastNanos.length);
    }

    /** Returns the latencies, in nanoseconds, of the records that are acknowledged while the step runs. */
    public Histogram latenciesDuring(Trial.Step step) throws Exception {
        latencies.reset();
        step.run();
        return latencies.getIntervalHistogram();
    }

    /** Returns the latencies, in nanoseconds, since the last call of this method or of {@link #latenciesDuring}. */
    public Histogram takeLatencies() {
        return latencies.getIntervalHistogram();
    }

    /** Returns the number of failed records. */
    public long failures() {
        return failures.get();
    }

    @Override
    public void close() {
        isClosed = true;
        producer.close();
    }
}
