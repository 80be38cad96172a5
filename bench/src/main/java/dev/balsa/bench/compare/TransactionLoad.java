package dev.balsa.bench.compare;

import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.runner.Await;
import dev.balsa.cli.perf.EndToEndLoad;
import dev.balsa.cli.perf.Meter;
import dev.balsa.cli.perf.Payloads;
import dev.balsa.cli.perf.ProduceLoad;
import dev.balsa.cli.perf.RecordSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Commits transactions back to back on one thread per producer, while one consumer reads them. Both latencies start at
 * the commit call: {@link ProduceLoad#ACKNOWLEDGED} ends when it returns, and {@link EndToEndLoad#CONSUMED} when the
 * consumer has all records of the transaction.
 */
final class TransactionLoad {
    static final int RECORDS_PER_TRANSACTION = 10;

    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(30);

    private record Commit(long calledNanos, AtomicInteger unread) {}

    private final Load load;
    private final String topic;
    private final Meter meter;
    private final Payloads payloads;
    private final AtomicLong nextId = new AtomicLong();
    private final Map<Long, Commit> unread = new ConcurrentHashMap<>();
    private volatile boolean producing = true;
    private volatile boolean consuming = true;

    TransactionLoad(Load load, String topic, Meter meter) {
        this.load = load;
        this.topic = topic;
        this.meter = meter;
        this.payloads = new Payloads(Payloads.Kind.RANDOM, load.recordBytes, 1);
    }

    /**
     * Runs the load and closes the clients. Client errors go to the meter.
     *
     * @param source a read_committed consumer at the end of the topic
     */
    void run(List<Client.Producer> clients, RecordSource source, Duration warmUp, Duration duration)
            throws InterruptedException {
        Thread consumer = start("consumer", () -> consume(source));
        List<Thread> producers = new ArrayList<>();
        clients.forEach(client -> producers.add(start("producer-" + producers.size(), () -> produce(client))));
        Await.pause(warmUp);
        meter.begin(System.nanoTime());
        Await.pause(duration);
        meter.end(System.nanoTime());
        producing = false;
        for (Thread producer : producers) {
            producer.join();
        }
        try {
            Await.untilRemote(
                    "all committed records", DRAIN_TIMEOUT, () -> unread.isEmpty() || meter.firstFailure() != null);
        } finally {
            consuming = false;
            consumer.join();
        }
    }

    private Thread start(String name, Runnable task) {
        return Thread.ofPlatform().name(name).start(() -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                meter.failed(e);
            }
        });
    }

    private void produce(Client.Producer producer) {
        try (producer) {
            while (producing) {
                long id = nextId.getAndIncrement();
                producer.beginTransaction();
                for (int i = 0; i < RECORDS_PER_TRANSACTION; i++) {
                    byte[] value =
                            payloads.get(id * RECORDS_PER_TRANSACTION + i).clone();
                    ByteBuffer.wrap(value).putLong(id);
                    // A failure surfaces in the commit.
                    producer.send(topic, i % load.partitions, null, value, _ -> {});
                }
                long calledNanos = System.nanoTime();
                unread.put(id, new Commit(calledNanos, new AtomicInteger(RECORDS_PER_TRANSACTION)));
                producer.commitTransaction();
                meter.latency(ProduceLoad.ACKNOWLEDGED, calledNanos, System.nanoTime());
                for (int i = 0; i < RECORDS_PER_TRANSACTION; i++) {
                    meter.count(load.recordBytes);
                }
            }
        }
    }

    private void consume(RecordSource source) {
        try (source) {
            while (consuming) {
                source.poll(
                        POLL,
                        (keyBytes, value) -> onRecord(ByteBuffer.wrap(value).getLong()));
            }
        }
    }

    private void onRecord(long id) {
        Commit commit = unread.get(id);
        if (commit == null) {
            throw new IllegalStateException("a record of transaction " + id + " was read twice or before its commit");
        }
        if (commit.unread().decrementAndGet() == 0) {
            unread.remove(id);
            meter.latency(EndToEndLoad.CONSUMED, commit.calledNanos(), System.nanoTime());
        }
    }
}
