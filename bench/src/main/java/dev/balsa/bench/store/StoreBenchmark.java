package dev.balsa.bench.store;

import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.store.JournaledLogStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/**
 * Log store benchmarks, printed as JSON lines: {@code StoreBenchmark DIRECTORY
 * [sync|groups|bulk|checkpoint|recovery|index]...}. Runs all by default. Each method states its target.
 */
public final class StoreBenchmark {
    /** Long enough for JIT warm-up in the slowest case, with many groups. */
    private static final int WARM_UP_SECONDS = 10;

    private static final int GROUP_ROUNDS = 20;

    /** An entry with one keyed 100-byte record, as in bench/syncs. */
    private static final int SMALL_BYTES = 240;

    private static final int BLOCK_BYTES = 4096;
    /** 500 small entries with their journal framing. */
    private static final int FRAME_OF_500_BYTES = 33 * BLOCK_BYTES;

    private static final int RAW_SYNCS_PER_ROUND = 100;

    /**
     * Production journal and segment sizes. The disk reserve is disabled, since writing it would disturb the
     * measurement.
     */
    private static final LogStoreSettings BROKER =
            new LogStoreSettings(64 << 20, 4, SegmentSettings.DEFAULT, 256L << 20, 128L << 20, 0);

    private final Path root;
    private int runs;

    private StoreBenchmark(Path root) {
        this.root = root;
    }

    public static void main(String[] arguments) throws Exception {
        StoreBenchmark benchmark = new StoreBenchmark(Path.of(arguments[0]));
        List<String> names = arguments.length > 1
                ? Arrays.asList(arguments).subList(1, arguments.length)
                : List.of("sync", "groups", "bulk", "checkpoint", "recovery", "index");
        for (String name : names) {
            switch (name) {
                case "sync" -> benchmark.sync();
                case "groups" -> benchmark.groups();
                case "bulk" -> benchmark.bulk();
                case "checkpoint" -> benchmark.checkpoint();
                case "recovery" -> benchmark.recovery();
                case "index" -> benchmark.index();
                default -> throw new IllegalArgumentException("unknown benchmark: " + name);
            }
        }
    }

    private interface Measurement {
        void run(Path directory) throws IOException, InterruptedException;
    }

    private void inNewDirectory(Measurement measured) throws IOException, InterruptedException {
        Path directory = root.resolve("run-" + ++runs);
        try {
            measured.run(directory);
        } finally {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private static void print(String line) {
        System.out.println(line);
    }

    /** B-S1: append latency of one group versus a raw overwrite and fsync. Target: within 1.25x at 4 KiB. */
    private void sync() throws IOException, InterruptedException {
        inNewDirectory(directory -> {
            Files.createDirectories(directory);
            print(bare(BLOCK_BYTES, rawSyncs(directory.resolve("bare"), BLOCK_BYTES, 3_000)));
        });
        for (int bytes : new int[] {512, 3_800, 65_536, 1 << 20}) {
            load("sync", 1, bytes, bytes > 100_000 ? 300 : 3_000);
        }
    }

    private static String bare(int bytes, Histogram nanos) {
        return String.format(
                Locale.ROOT,
                "{\"benchmark\":\"bare-sync\",\"bytes\":%d,\"p50Us\":%.1f,\"p99Us\":%.1f}",
                bytes,
                nanos.getValueAtPercentile(50) / 1e3,
                nanos.getValueAtPercentile(99) / 1e3);
    }

    /** Measures raw overwrite and fsync latency on an idle disk, using direct I/O like the journal. */
    private static Histogram rawSyncs(Path path, int bytes, int count) throws IOException {
        Histogram nanos = new Histogram(3);
        int chunks = (4 << 20) / bytes;
        Files.write(path, new byte[chunks * bytes]);
        ByteBuffer chunk = ByteBuffer.allocateDirect(bytes + BLOCK_BYTES).alignedSlice(BLOCK_BYTES);
        try (FileHandle file = new NioFileIo().openDirect(path)) {
            file.force();
            for (int i = 0; i < count; i++) {
                long startNanos = System.nanoTime();
                file.write(chunk.slice(0, bytes), (long) i % chunks * bytes);
                file.force();
                nanos.recordValue(System.nanoTime() - startNanos);
            }
        }
        return nanos;
    }

    /**
     * B-S2: group commit, with one entry in flight per group. Target: 500 groups within 3x the latency of one.
     * Checkpoints are excluded because only the larger load triggers them; see {@link #checkpoint}. Both stores and the
     * raw disk baseline are interleaved, since disk speed drifts.
     */
    private void groups() throws IOException, InterruptedException {
        int[] counts = {1, 500};
        inNewDirectory(directory -> {
            List<StoreLoad> loads = new ArrayList<>();
            try {
                for (int groups : counts) {
                    StoreLoad load = new StoreLoad(directory.resolve("" + groups), BROKER, groups, SMALL_BYTES);
                    loads.add(load);
                    load.warmUp(WARM_UP_SECONDS);
                    load.awaitJournalFiles(BROKER.journalFiles());
                }
                List<StoreLoad.Result> results =
                        new ArrayList<>(Collections.nCopies(counts.length, StoreLoad.Result.NONE));
                int[] bareBytes = {BLOCK_BYTES, FRAME_OF_500_BYTES};
                List<Histogram> bareNanos = List.of(new Histogram(3), new Histogram(3));
                for (int round = 0; round < GROUP_ROUNDS; round++) {
                    for (int i = 0; i < counts.length; i++) {
                        loads.get(i).awaitCheckpoint();
                        results.set(
                                i, results.get(i).plus(loads.get(i).run(Math.clamp(counts[i] * 200L, 1_000, 100_000))));
                        bareNanos
                                .get(i)
                                .add(rawSyncs(directory.resolve("bare-" + i), bareBytes[i], RAW_SYNCS_PER_ROUND));
                    }
                }
                for (int i = 0; i < counts.length; i++) {
                    print(results.get(i).json("groups", "\"groups\":" + counts[i] + ",\"bytes\":" + SMALL_BYTES));
                    print(bare(bareBytes[i], bareNanos.get(i)));
                }
            } finally {
                for (StoreLoad load : loads) {
                    load.close();
                }
            }
        });
    }

    /** B-S3: write amplification of journal plus segments. Target: 2.1 for entries of 16 KiB and above. */
    private void bulk() throws IOException, InterruptedException {
        for (int bytes : new int[] {16 << 10, 64 << 10, 256 << 10, 1 << 20}) {
            load("bulk", 20, bytes, (512L << 20) / bytes);
        }
    }

    private void load(String name, int groups, int bytes, long entries) throws IOException, InterruptedException {
        inNewDirectory(directory -> {
            try (StoreLoad load = new StoreLoad(directory, BROKER, groups, bytes)) {
                load.warmUp(WARM_UP_SECONDS);
                load.awaitJournalFiles(BROKER.journalFiles());
                print(load.run(entries).json(name, "\"groups\":" + groups + ",\"bytes\":" + bytes));
            }
        });
    }

    /** B-S4: latency under continuous checkpoints. Target: p99 within 2x the baseline. */
    private void checkpoint() throws IOException, InterruptedException {
        for (int fileMiB : new int[] {64, 2}) {
            LogStoreSettings settings =
                    new LogStoreSettings(fileMiB << 20, 4, SegmentSettings.DEFAULT, 256L << 20, 128L << 20, 0);
            inNewDirectory(directory -> {
                try (StoreLoad load = new StoreLoad(directory, settings, 100, 4_000)) {
                    load.warmUp(WARM_UP_SECONDS);
                    load.awaitJournalFiles(settings.journalFiles());
                    StoreLoad.Result result = load.run(20_000);
                    print(result.json(
                            "checkpoint",
                            "\"journalMiB\":" + 4 * fileMiB + ",\"checkpoints\":"
                                    + load.store.stats().checkpoints()));
                }
            });
        }
    }

    /** B-S5: recovery time with a maximally filled journal. Target: a broker with 1,000 partitions within 3 s. */
    private void recovery() throws IOException, InterruptedException {
        for (int groups : new int[] {100, 1_000}) {
            inNewDirectory(directory -> {
                double fill;
                try (StoreLoad load = new StoreLoad(directory, BROKER, groups, 16 << 10)) {
                    // Stop just below the checkpoint threshold.
                    while (load.store.stats().journalFill() < 0.49) {
                        load.run(500);
                    }
                    fill = load.store.stats().journalFill();
                }
                double cpuBefore = cpuSeconds();
                long startNanos = System.nanoTime();
                JournaledLogStore store = JournaledLogStore.open(new NioFileIo(), directory, BROKER);
                double seconds = (System.nanoTime() - startNanos) / 1e9;
                print(String.format(
                        Locale.ROOT,
                        "{\"benchmark\":\"recovery\",\"groups\":%d,\"journalFill\":%.2f,\"frames\":%d,"
                                + "\"storedEntries\":%d,\"seconds\":%.2f,\"cpuSeconds\":%.2f}",
                        groups,
                        fill,
                        store.recoveryReport().frames(),
                        store.recoveryReport().storedEntries(),
                        seconds,
                        cpuSeconds() - cpuBefore));
                store.close();
            });
        }
    }

    /** Returns the process CPU time, which is more reliable than wall time on a shared machine. */
    private static double cpuSeconds() {
        return ProcessHandle.current()
                        .info()
                        .totalCpuDuration()
                        .orElse(Duration.ZERO)
                        .toNanos()
                / 1e9;
    }

    /** B-S6: single-entry reads by offset from cached segments. Target: 20 microseconds. */
    private void index() throws IOException, InterruptedException {
        inNewDirectory(directory -> {
            int entries = 100_000;
            try (StoreLoad load = new StoreLoad(directory, BROKER, 1, 1_000)) {
                load.run(entries);
                PartitionLog log = load.log(0);
                for (int round = 0; round < 2; round++) {
                    Histogram nanos = lookups(log, entries);
                    print(String.format(
                            Locale.ROOT,
                            "{\"benchmark\":\"index\",\"round\":%d,\"p50Us\":%.1f,\"p99Us\":%.1f}",
                            round,
                            nanos.getValueAtPercentile(50) / 1e3,
                            nanos.getValueAtPercentile(99) / 1e3));
                }
            }
        });
    }

    private static Histogram lookups(PartitionLog log, int entries) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Histogram nanos = new Histogram(3);
        for (int i = 0; i < 50_000; i++) {
            long offset = random.nextLong(entries);
            long startNanos = System.nanoTime();
            log.readFromOffset(offset, 1).close();
            nanos.recordValue(System.nanoTime() - startNanos);
        }
        return nanos;
    }
}
