package dev.balsa.bench.restart;

import dev.balsa.bench.WorkDirectory;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import dev.balsa.log.io.ReadOnlyFileIo;
import dev.balsa.log.journal.JournalInspection;
import dev.balsa.log.store.StoreInspection;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * {@code bench/restart [rounds] [FILE]}: measures crash recovery with 1,000 partitions and 256 MiB of uncheckpointed
 * journal. One of three brokers is killed once it has caught up, and restarted once the others lead all partitions.
 */
public final class RestartBenchmark {
    private static final String TOPIC = "restart";
    private static final int PARTITIONS = 1_000;
    private static final int VICTIM = 3;
    private static final int RECORD_BYTES = 16 << 10;
    private static final long JOURNAL_BYTES = 256L << 20;
    private static final int BLOCK_BYTES = 4096;
    private static final int JOURNAL_FILES = 10;
    /**
     * A checkpoint starts when the journal is half full or out of files, so ten 64 MiB files defer it until 320 MiB.
     */
    private static final List<String> OPTIONS = List.of("journal.file.bytes=64MiB", "journal.files=" + JOURNAL_FILES);

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration QUIET_FOR = Duration.ofSeconds(5);

    private final PrintStream progress = System.err;
    private final List<Double> serving = new ArrayList<>();
    private final List<Double> inSync = new ArrayList<>();

    public static void main(String[] arguments) throws Exception {
        int rounds = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 3;
        RestartBenchmark benchmark = new RestartBenchmark();
        for (int round = 1; round <= rounds; round++) {
            try (WorkDirectory work = WorkDirectory.temporary("balsa-restart")) {
                benchmark.measure(work.path(), round);
            }
        }
        String table = benchmark.table();
        System.out.println(table);
        if (arguments.length > 1) {
            Files.writeString(Path.of(arguments[1]), table + System.lineSeparator());
        }
    }

    private String table() {
        return String.join(
                System.lineSeparator(),
                "| `kill -9` with 1,000 partitions and 256 MiB of journal, from the start of the process "
                        + "to | median | worst | samples | target |",
                "|---|---|---|---|---|",
                row("first metadata response", serving, ""),
                row("all replicas in sync with their leaders", inSync, "<= 3 s"));
    }

    private static String row(String name, List<Double> seconds, String target) {
        List<Double> sorted = new ArrayList<>(seconds);
        Collections.sort(sorted);
        return String.format(
                Locale.ROOT,
                "| %s | %.2f s | %.2f s | %d | %s |",
                name,
                sorted.get(sorted.size() / 2),
                sorted.getLast(),
                sorted.size(),
                target);
    }

    private void measure(Path home, int round) throws Exception {
        try (ProcessCluster cluster = ProcessCluster.in(home, 3, OPTIONS)) {
            cluster.up();
            try (BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", cluster.bootstrap()))) {
                admin.createTopic(new NewTopic(TOPIC, PARTITIONS, 3));
            }
            awaitJournalFiles(cluster);
            fill(cluster);
            awaitCaughtUp(cluster);
            cluster.kill(VICTIM);
            long journalBytes = journalBytes(cluster.brokerDirectory(VICTIM).resolve("data"));
            try (ReplicaProbe leader = new ReplicaProbe(cluster.endpoint(1));
                    ReplicaProbe other = new ReplicaProbe(cluster.endpoint(2))) {
                ReplicaProbe.awaitLeaders(List.of(leader, other), TOPIC, PARTITIONS, TIMEOUT);
                Map<Integer, Long> committed = ReplicaProbe.committed(List.of(leader, other), TOPIC);
                awaitQuiet(List.of(cluster.process(1), cluster.process(2)));
                restart(cluster, committed, journalBytes, round);
            }
        }
    }

    /**
     * Journal files are preallocated in the background. Running out would trigger a checkpoint and shorten the replay.
     */
    private static void awaitJournalFiles(ProcessCluster cluster) {
        Path journal = cluster.brokerDirectory(VICTIM).resolve("data").resolve("journal");
        ReplicaProbe.until("journal files", TIMEOUT, () -> {
            try (Stream<Path> files = Files.list(journal)) {
                return files.filter(file -> file.toString().endsWith(".journal"))
                                .count()
                        == JOURNAL_FILES;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    /** Acknowledgements need only a majority, and the victim's earlier lag must not count as restart time. */
    private static void awaitCaughtUp(ProcessCluster cluster) {
        try (ReplicaProbe leader = new ReplicaProbe(cluster.endpoint(1));
                ReplicaProbe other = new ReplicaProbe(cluster.endpoint(2));
                ReplicaProbe victim = new ReplicaProbe(cluster.endpoint(VICTIM))) {
            victim.awaitInSync(TOPIC, ReplicaProbe.committed(List.of(leader, other, victim), TOPIC), TIMEOUT);
        }
    }

    /**
     * Waits for the other brokers to finish writing segments and JIT compiling: until they use less than half a core in
     * total. With 1,000 idle groups they use a fifth to a third.
     */
    private static void awaitQuiet(List<ProcessHandle> others) {
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        for (long before = cpuMillis(others), now; ; before = now) {
            LockSupport.parkNanos(QUIET_FOR.toNanos());
            now = cpuMillis(others);
            if (now - before < QUIET_FOR.toMillis() / 2) {
                return;
            }
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IllegalStateException("the brokers are not quiet within " + TIMEOUT.toSeconds() + " s");
            }
        }
    }

    private static long cpuMillis(List<ProcessHandle> processes) {
        return processes.stream()
                .mapToLong(process -> cpuTime(process).toMillis())
                .sum();
    }

    private static Duration cpuTime(ProcessHandle process) {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    private void restart(ProcessCluster cluster, Map<Integer, Long> committed, long journalBytes, int round)
            throws IOException {
        double load = loadAverage();
        long startNanos = System.nanoTime();
        Process broker = cluster.start(VICTIM);
        ReplicaProbe.awaitListening(cluster.endpoint(VICTIM), TIMEOUT);
        double listeningSeconds = (System.nanoTime() - startNanos) / 1e9;
        try (ReplicaProbe victim = new ReplicaProbe(cluster.endpoint(VICTIM))) {
            victim.awaitMetadata(TOPIC, PARTITIONS, TIMEOUT);
            double servingSeconds = (System.nanoTime() - startNanos) / 1e9;
            victim.awaitInSync(TOPIC, committed, TIMEOUT);
            double inSyncSeconds = (System.nanoTime() - startNanos) / 1e9;
            double cpuSeconds = cpuTime(broker.toHandle()).toMillis() / 1e3;
            serving.add(servingSeconds);
            inSync.add(inSyncSeconds);
            progress.printf(
                    Locale.ROOT,
                    "round %d: %d MiB of journal, listening after %.2f s, metadata after %.2f s, in sync "
                            + "after %.2f s, %.2f s of CPU time (load average before: %.1f)%n",
                    round,
                    journalBytes >> 20,
                    listeningSeconds,
                    servingSeconds,
                    inSyncSeconds,
                    cpuSeconds,
                    load);
        } finally {
            broker.destroyForcibly();
            broker.onExit().join();
        }
    }

    /** Fills the journals with incompressible records, round-robin over the partitions. */
    private void fill(ProcessCluster cluster) {
        try (BalsaProducer<byte[], byte[]> producer =
                new BalsaProducer<>(options(cluster), new ByteArraySerializer(), new ByteArraySerializer())) {
            SplittableRandom random = new SplittableRandom(1);
            byte[] value = new byte[RECORD_BYTES];
            for (long sent = 0, i = 0; sent < JOURNAL_BYTES; sent += RECORD_BYTES, i++) {
                random.nextBytes(value);
                // The result is ignored: the journal size is measured on disk.
                var _ = producer.send(new ProducerRecord<>(TOPIC, (int) (i % PARTITIONS), null, value.clone()));
            }
            producer.flush();
        }
    }

    private static long journalBytes(Path directory) throws IOException {
        try (StoreInspection store = StoreInspection.open(new ReadOnlyFileIo(), directory)) {
            long blocks = 0;
            for (JournalInspection.FileContent file : store.journal().files()) {
                blocks += file.intact();
            }
            return blocks * BLOCK_BYTES;
        }
    }

    private static double loadAverage() throws IOException {
        return Double.parseDouble(Files.readString(Path.of("/proc/loadavg")).split(" ", 2)[0]);
    }

    private static Map<String, String> options(ProcessCluster cluster) {
        return Map.of(
                "bootstrap.servers",
                cluster.bootstrap(),
                "acks",
                "all",
                "delivery.timeout.ms",
                Long.toString(TimeUnit.SECONDS.toMillis(120)));
    }
}
