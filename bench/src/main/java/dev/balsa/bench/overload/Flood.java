package dev.balsa.bench.overload;

import dev.balsa.bench.cluster.Client;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;

/**
 * An open-loop load from several producers. A record that is due while its producer is full is dropped, so that the
 * schedule never waits for the brokers and an excess costs this JVM nothing. Thread-safe.
 */
final class Flood implements AutoCloseable {
    /** A producer is full at this many unacknowledged records per partition, on average: about four batches. */
    static final int PENDING_PER_PARTITION = 32;

    private static final long TICK_NANOS = 5_000_000;
    private static final byte[] VALUE = new byte[100];

    private record Offer(int producers, double perSecondEach) {}

    private final List<Source> sources;
    private final String topic;
    private final int partitions;
    private final Recorder latencies = new Recorder(3);
    private final AtomicLong failures = new AtomicLong();
    private final AtomicLong lagNanos = new AtomicLong();
    private volatile Offer offer = new Offer(0, 0);
    private volatile boolean isClosed;

    /** The flood closes the producers. */
    Flood(List<Client.Producer> producers, String topic, int partitions) {
        this.topic = topic;
        this.partitions = partitions;
        this.sources = producers.stream().map(Source::new).toList();
    }

    void start() {
        Thread.ofPlatform().name("flood").daemon().start(() -> {
            for (long dueNanos = System.nanoTime(); !isClosed; dueNanos += TICK_NANOS) {
                LockSupport.parkNanos(dueNanos - System.nanoTime());
                lagNanos.accumulateAndGet(System.nanoTime() - dueNanos, Math::max);
                tick(Math.min(dueNanos, System.nanoTime()));
            }
        });
    }

    /** Sends the records of 5 ms. Only one thread may call it. */
    void tick(long dueNanos) {
        Offer current = offer;
        for (Source source : sources.subList(0, current.producers())) {
            source.send(current.perSecondEach() * TICK_NANOS / 1e9, dueNanos);
        }
    }

    /** The other producers only complete their pending records. */
    void offer(int producers, double perSecondEach) {
        offer = new Offer(producers, perSecondEach);
    }

    /** Keeps this many producers full. */
    void saturate(int producers) {
        offer(producers, 1e9 / TICK_NANOS * PENDING_PER_PARTITION * partitions);
    }

    int pending() {
        return sources.stream().mapToInt(source -> source.pending.get()).sum();
    }

    /** Returns the time since it was due, in nanoseconds, of every record acknowledged since the last call. */
    Histogram takeLatencies() {
        return latencies.getIntervalHistogram();
    }

    /** Returns the longest time since the last call by which this JVM was late to send. The latencies include it. */
    long takeLagNanos() {
        return lagNanos.getAndSet(0);
    }

    long failures() {
        return failures.get();
    }

    @Override
    public void close() {
        isClosed = true;
        sources.forEach(source -> source.producer.close());
    }

    /** One producer, which writes to the partitions in turn. */
    private final class Source {
        private final Client.Producer producer;
        private final AtomicInteger pending = new AtomicInteger();
        private double fraction;
        private int partition;

        Source(Client.Producer producer) {
            this.producer = producer;
        }

        void send(double records, long dueNanos) {
            double due = fraction + records;
            fraction = due % 1;
            for (int left = Math.min((int) due, PENDING_PER_PARTITION * partitions - pending.get()); left > 0; left--) {
                pending.incrementAndGet();
                partition = (partition + 1) % partitions;
                try {
                    producer.send(topic, partition, null, VALUE, failure -> complete(dueNanos, failure));
                } catch (RuntimeException e) {
                    complete(dueNanos, e);
                }
            }
        }

        private void complete(long dueNanos, @Nullable Exception failure) {
            pending.decrementAndGet();
            if (failure == null) {
                latencies.recordValue(System.nanoTime() - dueNanos);
            } else if (!isClosed && failures.getAndIncrement() == 0) {
                System.err.println("The first write of the flood to fail: " + failure);
            }
        }
    }
}
