package dev.balsa.bench.store;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.store.JournaledLogStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Each trial has a new JVM with the broker's options, since JIT results vary by about 20 % between processes. */
@Command(name = "store", description = "The log store alone: journal, segments, checkpoints, recovery and index.")
public final class Store extends Scenario {
    /** Long enough for JIT warm-up in the slowest case, with many groups. */
    private static final int WARM_UP_SECONDS = 10;

    /** An entry with one keyed 100-byte record, as in the scenario {@code syncs}. */
    private static final int SMALL_BYTES = 240;

    private static final int BLOCK_BYTES = 4096;

    /** 500 small entries with their journal framing. */
    private static final int FRAME_OF_500_BYTES = 33 * BLOCK_BYTES;

    private static final int JOURNAL_FILE_MIB = 64;

    enum Part {
        SYNC,
        GROUPS,
        BULK,
        CHECKPOINT,
        RECOVERY,
        INDEX
    }

    @Parameters(paramLabel = "PART", description = "Any of ${COMPLETION-CANDIDATES}.")
    private List<Part> parts = List.of(Part.values());

    @Option(names = "--forked", hidden = true)
    private boolean isForked;

    public Store() {
        super(3);
    }

    @Override
    protected void run(Runner runner) throws IOException {
        List<String> jvmOptions = List.of(
                "@" + System.getProperty("balsa.distribution") + "/conf/server.options",
                "-XX:+UseTransparentHugePages");
        for (Part part : parts) {
            runner.alternate(part.name().toLowerCase(Locale.ROOT), List.of("balsa"), trial -> {
                if (isForked) {
                    measure(trial, part);
                } else {
                    trial.fork(jvmOptions, List.of("store", "--forked", part.name()))
                            .forEach(sample -> trial.add(sample.metric(), sample.value()));
                }
            });
        }
    }

    private static void measure(Trial trial, Part part) throws Exception {
        switch (part) {
            case SYNC -> sync(trial);
            case GROUPS -> groups(trial);
            case BULK -> bulk(trial);
            case CHECKPOINT -> checkpoint(trial);
            case RECOVERY -> recovery(trial);
            case INDEX -> index(trial);
        }
    }

    /** Production sizes. The disk reserve is disabled, since writing it would disturb the measurement. */
    private static LogStoreSettings settings(int journalFileMib) {
        return new LogStoreSettings(journalFileMib << 20, 4, SegmentSettings.DEFAULT, 256L << 20, 128L << 20, 0);
    }

    /** Replaces the previous store in the directory. */
    private static StoreLoad warm(Trial trial, String directory, int journalFileMib, int groups, int bytes)
            throws Exception {
        Path path = trial.directory().resolve(directory);
        Runner.delete(path);
        LogStoreSettings settings = settings(journalFileMib);
        StoreLoad load = new StoreLoad(path, settings, groups, bytes);
        load.warmUp(trial.seconds(WARM_UP_SECONDS));
        load.awaitJournalFiles(settings.journalFiles());
        return load;
    }

    /** The append latency of one group, against a raw overwrite and fsync. */
    private static void sync(Trial trial) throws Exception {
        trial.add("The disk alone, 4096 B", rawSyncs(trial, BLOCK_BYTES, trial.scaled(3_000)));
        for (int bytes : new int[] {512, 3_800, 65_536, 1 << 20}) {
            try (StoreLoad load = warm(trial, "store", JOURNAL_FILE_MIB, 1, bytes)) {
                load.run(trial.scaled(bytes > 100_000 ? 300 : 3_000)).report(trial, bytes + " B");
            }
        }
    }

    /** Uses direct I/O, like the journal. */
    private static Histogram rawSyncs(Trial trial, int bytes, int count) throws IOException {
        Histogram nanos = new Histogram(3);
        int chunks = (4 << 20) / bytes;
        Path path = Files.write(trial.directory().resolve("raw-" + bytes), new byte[chunks * bytes]);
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
     * Group commit, with one entry in flight per group. Checkpoints are excluded, because only the larger load triggers
     * them. Both stores and the raw disk are interleaved, since disk speed drifts.
     */
    private static void groups(Trial trial) throws Exception {
        try (StoreLoad one = warm(trial, "one", JOURNAL_FILE_MIB, 1, SMALL_BYTES);
                StoreLoad many = warm(trial, "many", JOURNAL_FILE_MIB, 500, SMALL_BYTES)) {
            StoreLoad.Result ofOne = StoreLoad.Result.NONE;
            StoreLoad.Result ofMany = StoreLoad.Result.NONE;
            Histogram rawOne = new Histogram(3);
            Histogram rawMany = new Histogram(3);
            for (int i = 0; i < trial.scaled(20); i++) {
                one.awaitCheckpoint();
                ofOne = ofOne.plus(one.run(1_000));
                rawOne.add(rawSyncs(trial, BLOCK_BYTES, 100));
                many.awaitCheckpoint();
                ofMany = ofMany.plus(many.run(100_000));
                rawMany.add(rawSyncs(trial, FRAME_OF_500_BYTES, 100));
            }
            ofOne.report(trial, "1 group");
            ofMany.report(trial, "500 groups");
            trial.add("Time to append to 500 groups, relative to one", medianRatio(ofMany.nanos(), ofOne.nanos()));
            trial.add("The same for the disk alone", medianRatio(rawMany, rawOne));
        }
    }

    private static double medianRatio(Histogram dividend, Histogram divisor) {
        return (double) dividend.getValueAtPercentile(50) / divisor.getValueAtPercentile(50);
    }

    /** The write amplification of journal plus segments. */
    private static void bulk(Trial trial) throws Exception {
        for (int kib : new int[] {16, 64, 256, 1024}) {
            try (StoreLoad load = warm(trial, "store", JOURNAL_FILE_MIB, 20, kib << 10)) {
                load.run(trial.scaled((512 << 10) / kib)).report(trial, kib + " KiB");
            }
        }
    }

    /** Latency with rare and with continuous checkpoints. */
    private static void checkpoint(Trial trial) throws Exception {
        for (int fileMib : new int[] {JOURNAL_FILE_MIB, 2}) {
            try (StoreLoad load = warm(trial, "store", fileMib, 100, 4_000)) {
                String name = "Journal files of " + fileMib + " MiB";
                load.run(trial.scaled(20_000)).report(trial, name);
                trial.add(name + ", checkpoints", (double) load.store.stats().checkpoints());
            }
        }
    }

    /** The time to open a store whose journal is filled to just below the checkpoint threshold. */
    private static void recovery(Trial trial) throws Exception {
        for (int groups : new int[] {100, 1_000}) {
            Path directory = trial.directory().resolve("store-" + groups);
            try (StoreLoad load = new StoreLoad(directory, settings(JOURNAL_FILE_MIB), groups, 16 << 10)) {
                while (load.store.stats().journalFill() < 0.49) {
                    load.run(500);
                }
            }
            double cpuBefore = Machine.ownCpuSeconds();
            long startNanos = System.nanoTime();
            try (JournaledLogStore store =
                    JournaledLogStore.open(new NioFileIo(), directory, settings(JOURNAL_FILE_MIB))) {
                trial.add(groups + " groups, s", Await.secondsSince(startNanos));
                trial.add(groups + " groups, CPU s", Machine.ownCpuSeconds() - cpuBefore);
                trial.add(groups + " groups, frames", (double)
                        store.recoveryReport().frames());
            }
        }
    }

    /** Single-entry reads by offset from cached segments. */
    private static void index(Trial trial) throws Exception {
        int entries = trial.scaled(100_000);
        try (StoreLoad load = new StoreLoad(trial.directory().resolve("store"), settings(JOURNAL_FILE_MIB), 1, 1_000)) {
            load.run(entries);
            for (String name : List.of("First pass", "Second pass")) {
                SplittableRandom random = new SplittableRandom(1);
                Histogram nanos = new Histogram(3);
                for (int i = 0; i < entries / 2; i++) {
                    long offset = random.nextLong(entries);
                    long startNanos = System.nanoTime();
                    load.log(0).readFromOffset(offset, 1).close();
                    nanos.recordValue(System.nanoTime() - startNanos);
                }
                trial.add(name, nanos);
            }
        }
    }
}
