package dev.balsa.bench.density;

import dev.balsa.bench.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Measures one subject: empty, with idle partitions, with a waiting consumer, and when a broker is killed. */
final class IdleRun {
    private static final Duration SETTLE = Duration.ofSeconds(20);
    private static final Duration WINDOW = Duration.ofSeconds(10);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final long WRITE_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(15);
    private static final long MIN_OBSERVATION_NANOS = TimeUnit.SECONDS.toNanos(8);
    private static final long MAX_OBSERVATION_NANOS = TimeUnit.SECONDS.toNanos(60);
    private static final byte[] VALUE = new byte[100];
    private static final int VICTIM = 2;

    private final Subject subject;
    private final Topics topics;
    private final Report report;
    private final AtomicLongArray acknowledgedNanos;
    private final AtomicLong longestGapNanos = new AtomicLong();
    private final AtomicLong failures = new AtomicLong();

    IdleRun(Subject subject, Topics topics, Report report) {
        this.subject = subject;
        this.topics = topics;
        this.report = report;
        this.acknowledgedNanos = new AtomicLongArray(topics.partitionsEach());
    }

    void run() throws IOException {
        subject.start();
        List<Long> pids = subject.pids();
        report.add("Disk per empty broker, MiB", Footprint.settledDiskMib(subject.directory()));
        report.add("Creating the partitions, s", topics.create(subject));
        Await.pause(SETTLE);
        report.add("Idle CPU per broker, % of a core", Footprint.cpuPercent(pids, () -> Await.pause(WINDOW)));
        report.add("Resident memory per broker, MiB", Footprint.residentMib(pids));
        report.add("Open files per broker", (double) Footprint.openFiles(pids));
        try (Subject.Reader reader = subject.read(topics.names().getFirst(), topics.partitionsEach())) {
            poll(reader, SETTLE);
            report.add(
                    "CPU with a consumer waiting on one topic, %",
                    Footprint.cpuPercent(pids, () -> poll(reader, WINDOW)));
        }
        measureFirstWrite();
        measureFailover();
    }

    private static void poll(Subject.Reader reader, Duration duration) {
        long endNanos = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - endNanos < 0) {
            reader.poll(POLL, (_, _, _) -> {});
        }
    }

    /** Writes once to some partitions of a topic that has been idle since its creation. */
    private void measureFirstWrite() {
        String topic = topics.names().getLast();
        long epochsBefore = subject instanceof BalsaSubject balsa ? balsa.leaderEpochs(topic) : 0;
        double[] millis = IntStream.range(0, Math.min(100, topics.partitionsEach()))
                .mapToDouble(partition -> writeMillis(topic, partition))
                .sorted()
                .toArray();
        report.add("First write to an idle partition, median ms", millis[millis.length / 2]);
        if (subject instanceof BalsaSubject balsa) {
            report.add("Elections during those writes", (double) (balsa.leaderEpochs(topic) - epochsBefore));
        }
    }

    private double writeMillis(String topic, int partition) {
        long startNanos = System.nanoTime();
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        subject.send(topic, partition, VALUE, failure -> done.complete(failure == null));
        if (!done.join()) {
            throw new IllegalStateException("the write to " + topic + "-" + partition + " failed");
        }
        return (System.nanoTime() - startNanos) / 1e6;
    }

    /** The active topic is one from the middle, so that no order of elections favors it. */
    private void measureFailover() throws IOException {
        String topic = topics.names().get((topics.names().size() - 1) / 2);
        long startNanos = System.nanoTime();
        writeUntil(topic, () -> System.nanoTime() - startNanos > WARM_UP_NANOS);
        longestGapNanos.set(0);
        subject.kill(VICTIM);
        long killedNanos = System.nanoTime();
        writeUntil(topic, () -> {
            long elapsedNanos = System.nanoTime() - killedNanos;
            if (elapsedNanos > MAX_OBSERVATION_NANOS) {
                throw new IllegalStateException("some partitions accept no writes a minute after the kill");
            }
            return elapsedNanos > MIN_OBSERVATION_NANOS
                    && allAcknowledgedSince(killedNanos + MIN_OBSERVATION_NANOS / 2);
        });
        long endNanos = System.nanoTime();
        for (int i = 0; i < acknowledgedNanos.length(); i++) {
            longestGapNanos.accumulateAndGet(endNanos - acknowledgedNanos.get(i), Math::max);
        }
        report.add("Longest gap after kill -9, one topic written every 500 ms, ms", longestGapNanos.get() / 1e6);
        report.add("Failed writes", (double) failures.get());
    }

    private boolean allAcknowledgedSince(long sinceNanos) {
        return IntStream.range(0, acknowledgedNanos.length()).allMatch(i -> acknowledgedNanos.get(i) - sinceNanos > 0);
    }

    /** Writes to the partitions in turn, evenly spaced, in whole rounds. */
    private void writeUntil(String topic, BooleanSupplier isDone) {
        int partitions = topics.partitionsEach();
        for (long roundNanos = System.nanoTime(); !isDone.getAsBoolean(); roundNanos += WRITE_INTERVAL_NANOS) {
            for (int i = 0; i < partitions; i++) {
                int partition = i;
                LockSupport.parkNanos(roundNanos + WRITE_INTERVAL_NANOS * (i + 1) / partitions - System.nanoTime());
                subject.send(topic, partition, VALUE, failure -> onCompletion(partition, failure == null));
            }
        }
    }

    private void onCompletion(int partition, boolean isAcknowledged) {
        if (!isAcknowledged) {
            failures.incrementAndGet();
            return;
        }
        long nowNanos = System.nanoTime();
        long previousNanos = acknowledgedNanos.getAndSet(partition, nowNanos);
        if (previousNanos != 0) {
            longestGapNanos.accumulateAndGet(nowNanos - previousNanos, Math::max);
        }
    }
}
