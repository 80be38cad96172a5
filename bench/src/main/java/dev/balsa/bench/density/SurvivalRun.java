package dev.balsa.bench.density;

import dev.balsa.bench.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Writes one record to every partition, and reads all of them after killing one broker and after killing all. */
final class SurvivalRun {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final Duration POLL = Duration.ofMillis(100);

    private final BalsaSubject cluster;
    private final Topics topics;
    private final Report report;

    SurvivalRun(BalsaSubject cluster, Topics topics, Report report) {
        this.cluster = cluster;
        this.topics = topics;
        this.report = report;
    }

    /** @throws IllegalStateException if a record is missing, changed or duplicated */
    void run() throws IOException {
        cluster.start();
        List<Long> pids = cluster.pids();
        double emptyMib = Footprint.liveHeapMib(pids.getFirst());
        report.add("Creating the partitions, s", topics.create(cluster));
        time("Writing one record to each, s", () -> topics.names().forEach(this::write));
        cluster.closeProducer();
        time("Until healthy, s", this::awaitHealthy);
        report.add("Open files per broker", (double) Footprint.openFiles(pids));
        report.add("Resident memory per broker, MiB", Footprint.residentMib(pids));
        double liveMib = Footprint.liveHeapMib(pids.getFirst());
        report.add("Live heap per broker, MiB", liveMib);
        report.add("Live heap per replica, bytes", (liveMib - emptyMib) * Footprint.MIB / topics.partitions());
        cluster.kill(2);
        time("Reading all records after kill -9 of one broker, s", this::verify);
        cluster.killAll();
        time("Restarting after kill -9 of all, s", cluster::start);
        time("Reading all records after that, s", this::verify);
        time("Until healthy again, s", this::awaitHealthy);
        report.add("Open files per broker after the restart", (double) Footprint.openFiles(cluster.pids()));
    }

    private interface Phase {
        void run() throws IOException;
    }

    private void time(String measurement, Phase phase) throws IOException {
        long startNanos = System.nanoTime();
        phase.run();
        report.add(measurement, (System.nanoTime() - startNanos) / 1e9);
    }

    private void awaitHealthy() {
        Await.untilRemote("a healthy cluster", TIMEOUT, cluster::isHealthy);
    }

    private static byte[] value(String topic, int partition) {
        return (topic + "-" + partition).getBytes(StandardCharsets.UTF_8);
    }

    private void write(String topic) {
        List<CompletableFuture<Boolean>> writes = new ArrayList<>();
        for (int partition = 0; partition < topics.partitionsEach(); partition++) {
            CompletableFuture<Boolean> write = new CompletableFuture<>();
            writes.add(write);
            cluster.send(topic, partition, value(topic, partition), failure -> {
                if (failure == null) {
                    write.complete(true);
                } else {
                    write.completeExceptionally(failure);
                }
            });
        }
        writes.forEach(CompletableFuture::join);
    }

    private void verify() {
        topics.names().forEach(this::verify);
    }

    private void verify(String topic) {
        BitSet found = new BitSet();
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        try (Subject.Reader reader = cluster.read(topic, topics.partitionsEach())) {
            while (found.cardinality() < topics.partitionsEach()) {
                if (System.nanoTime() - deadlineNanos > 0) {
                    throw new IllegalStateException(
                            topic + "-" + found.nextClearBit(0) + " has not returned its record");
                }
                reader.poll(POLL, (partition, offset, value) -> {
                    if (offset != 0 || !Arrays.equals(value, value(topic, partition))) {
                        throw new IllegalStateException(
                                topic + "-" + partition + " has a wrong record at offset " + offset);
                    }
                    found.set(partition);
                });
            }
        }
    }
}
