package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileIo;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks a segmented log against a list under power cuts, kills and loss of derived files. A log opened at the last
 * checkpoint must hold exactly the entries up to it, in files byte-identical to those of a fault-free run.
 */
class SegmentedLogModelTest {
    private static final RaftGroupId GROUP = new RaftGroupId(3);
    private static final Path DIRECTORY = Path.of("/data/logs-0");
    private static final int STEPS = 60;

    static LongStream seeds() {
        return LongStream.range(0, 150);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void survives_random_faults(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        SegmentSettings settings = Copy.of(SegmentSettings.DEFAULT)
                .with(SegmentSettings::segmentBytes, 400 + random.nextInt(random.nextBoolean() ? 4_000 : 30_000))
                .with(SegmentSettings::indexIntervalBytes, 64 + random.nextInt(900))
                .with(SegmentSettings::maxOpenFiles, 1 + random.nextInt(4))
                .with(SegmentSettings::indexCacheBytes, random.nextInt(3) * 1_000)
                .with(SegmentSettings::indexFlushBytes, 300 + random.nextInt(3_000))
                .build();
        new Run(new Scenario(settings, 250, random), random, "seed " + seed).go();
    }

    /** Cuts the power at each operation of a short history and checks several crash images for each. */
    @Test
    void survives_a_cut_at_every_operation() throws IOException {
        Scenario scenario = new Scenario(
                Copy.of(SegmentSettings.DEFAULT)
                        .with(SegmentSettings::segmentBytes, 2_500)
                        .with(SegmentSettings::indexIntervalBytes, 400)
                        .with(SegmentSettings::maxOpenFiles, 2)
                        .with(SegmentSettings::indexCacheBytes, 1_000)
                        .with(SegmentSettings::indexFlushBytes, 1_000)
                        .build(),
                110,
                new SplittableRandom(77));
        for (long operation = 1; ; operation++) {
            boolean reached = false;
            for (int outcome = 0; outcome < 4; outcome++) {
                SplittableRandom random = new SplittableRandom(operation * 31 + outcome);
                Run run = new Run(scenario, random, "operation " + operation + ", outcome " + outcome);
                reached |= run.cutAt(operation);
            }
            if (!reached) {
                assertTrue(operation > 100, "only " + operation + " operations");
                return;
            }
        }
    }

    /** Settings, the entries to write and the expected files. */
    private static final class Scenario {
        final SegmentSettings settings;
        final List<Entry> entries = new ArrayList<>();
        final Map<Path, byte[]> files;
        final boolean losesDerivedFiles;

        Scenario(SegmentSettings settings, int count, SplittableRandom random) throws IOException {
            this.settings = settings;
            this.losesDerivedFiles = random.nextBoolean();
            boolean isSparse = random.nextBoolean();
            for (int i = 0; i < count; i++) {
                Entry last = entries.isEmpty() ? null : entries.getLast();
                if (last != null && isSparse && random.nextInt(3) == 0) {
                    entries.add(
                            TestEntries.sparse(i + 1L, last.term(), EntryFrame.nextOffset(last), 5_000 + i, random));
                    continue;
                }
                entries.add(TestEntries.next(
                        i + 1L,
                        last == null ? 0 : last.term(),
                        last == null ? 0 : EntryFrame.nextOffset(last),
                        5_000 + i + random.nextInt(60),
                        400,
                        random));
            }
            files = replica(random);
        }

        /** Writes the same entries on a fault-free replica, with different batching and fsync timing. */
        private Map<Path, byte[]> replica(SplittableRandom random) throws IOException {
            CrashFs disk = new CrashFs(1);
            disk.createDirectories(DIRECTORY);
            try (SegmentPool pool = new SegmentPool(disk, settings);
                    SegmentedLog log = SegmentedLog.open(pool, GROUP, DIRECTORY, SegmentPosition.EMPTY)) {
                for (int from = 0; from < entries.size(); ) {
                    int to = Math.min(entries.size(), from + 1 + random.nextInt(100));
                    log.append(entries.subList(from, to));
                    from = to;
                    if (random.nextInt(4) == 0) {
                        log.force();
                    }
                }
                log.force();
            }
            return disk.contents();
        }
    }

    private static final class Run {
        private final Scenario scenario;
        private final SplittableRandom random;
        private final String name;
        private final List<Entry> entries;
        private CrashFs disk;
        private SegmentPool pool;
        private SegmentedLog log;
        private SegmentPosition checkpoint = SegmentPosition.EMPTY;

        Run(Scenario scenario, SplittableRandom random, String name) throws IOException {
            this.scenario = scenario;
            this.random = random;
            this.name = name;
            this.entries = scenario.entries;
            this.disk = new CrashFs(random.nextLong());
            disk.createDirectories(DIRECTORY);
            disk.syncDirectory(Path.of("/data"));
            disk.syncDirectory(Path.of("/"));
            pool = new SegmentPool(disk, scenario.settings);
            log = SegmentedLog.open(pool, GROUP, DIRECTORY, checkpoint);
        }

        void go() throws IOException {
            for (int i = 0; i < STEPS; i++) {
                try {
                    step();
                } catch (PowerCutException cut) {
                    restart(disk.afterPowerCut(random));
                }
            }
            restart(disk.afterPowerCut(random));
            log.append(rest());
            log.force();
            checkpoint = log.end();
            checkEverything();
            checkFiles();
            assertNothingOpen();
        }

        boolean cutAt(long operation) throws IOException {
            disk.cutAtOperation(disk.operations() + operation);
            boolean cut = false;
            try {
                for (int i = 0; i < 12; i++) {
                    append(entries.subList(
                            (int) log.end().lastIndex(), (int) log.end().lastIndex() + 9));
                    if (i % 3 == 2) {
                        log.force();
                        checkpoint = log.end();
                    }
                }
            } catch (PowerCutException expected) {
                cut = true;
            }
            restart(disk.afterPowerCut(PowerCut.random(random, PowerCut.SECTOR_BYTES), random));
            log.append(rest());
            log.force();
            checkpoint = log.end();
            checkEverything();
            checkFiles();
            return cut;
        }

        private void step() throws IOException {
            switch (random.nextInt(14)) {
                case 0, 1, 2, 3, 4 -> appendSome();
                case 5, 6 -> {
                    log.force();
                    checkpoint = log.end();
                }
                case 7 -> checkSome();
                case 8 -> disk.cutAtOperation(disk.operations() + 1 + random.nextInt(25));
                case 9 -> restart(disk.afterPowerCut(random));
                case 10 -> restart(disk.afterKill());
                case 11 -> {
                    log.close();
                    restart(disk.afterKill());
                }
                case 12 -> {
                    if (scenario.losesDerivedFiles) {
                        loseDerivedFiles();
                    }
                    restart(disk.afterKill());
                }
                default -> checkEverything();
            }
        }

        private void appendSome() throws IOException {
            append(nextEntries());
        }

        private List<Entry> nextEntries() {
            int from = (int) log.end().lastIndex();
            return entries.subList(from, Math.min(entries.size(), from + 1 + random.nextInt(30)));
        }

        private void append(List<Entry> some) throws IOException {
            log.setServesReaders(random.nextBoolean());
            log.append(some);
        }

        private List<Entry> rest() {
            return entries.subList((int) log.end().lastIndex(), entries.size());
        }

        private void loseDerivedFiles() throws IOException {
            for (String file : disk.list(DIRECTORY)) {
                Path path = DIRECTORY.resolve(file);
                if (!file.endsWith(".log") && random.nextInt(3) == 0) {
                    if (random.nextBoolean()) {
                        disk.delete(path);
                    } else if (disk.content(path).length > 0) {
                        disk.flipBit(path, random.nextInt(disk.content(path).length), random.nextInt(8));
                    }
                }
            }
        }

        private void restart(CrashFs left) throws IOException {
            disk = left;
            pool = new SegmentPool(disk, scenario.settings);
            log = SegmentedLog.openToReplay(pool, GROUP, DIRECTORY, checkpoint);
            assertEquals(checkpoint, log.end(), name);
            assertEquals(List.of(), log.corruption(), name);
            // Manifest, header and index of the active segment, and the segment itself.
            long opened = disk.count(DiskOperation.OPEN);
            assertTrue(scenario.losesDerivedFiles || opened <= 4, name + ": opened " + opened + " files");
            // Simulate journal replay, which may supply none, some or more of the entries beyond the checkpoint.
            for (int portions = random.nextInt(4); portions > 0; portions--) {
                log.append(nextEntries());
            }
            log.endReplay();
            checkEverything();
            checkSizes();
        }

        private void checkSizes() throws IOException {
            long bytes = 0;
            for (String file : disk.list(DIRECTORY)) {
                if (file.endsWith(".log")) {
                    bytes += disk.content(DIRECTORY.resolve(file)).length;
                }
            }
            assertEquals(
                    log.extents().stream().mapToLong(SegmentExtent::sizeBytes).sum(), bytes, name);
        }

        private void checkSome() throws IOException {
            long last = log.end().lastIndex();
            if (last > 0) {
                long index = 1 + random.nextLong(last);
                checkFrom(index, log.readFromIndex(index, random.nextInt(3_000)));
            }
            long next = log.end().nextOffset();
            if (next > 0) {
                long offset = Math.min(next - 1, randomOffset());
                List<Entry> read = TestEntries.copies(log.readFromOffset(offset, random.nextInt(3_000)));
                Entry first = read.getFirst();
                assertTrue(
                        EntryFrame.baseOffset(first) <= offset && offset < EntryFrame.nextOffset(first),
                        name + ": offset " + offset + " in " + first);
                checkFrom(first.index(), read);
            }
            long timestamp = 4_900 + random.nextInt(entries.size() + 200);
            long from = Math.min(next, randomOffset());
            assertEquals(expectedOffset(timestamp, from), log.offsetForTimestamp(timestamp, from), name);
        }

        /** Chooses an entry first, since a few sparse ones have almost all offsets. */
        private long randomOffset() {
            Entry entry = entries.get(random.nextInt(Math.max(1, (int) log.end().lastIndex())));
            return random.nextLong(EntryFrame.baseOffset(entry), EntryFrame.nextOffset(entry) + 1);
        }

        private void checkEverything() throws IOException {
            int last = (int) log.end().lastIndex();
            List<Entry> read = new ArrayList<>();
            while (read.size() < last) {
                read.addAll(log.readFromIndex(read.size() + 1, 50_000));
            }
            assertEquals(last, read.size(), name);
            checkFrom(1, read);
            assertEquals(
                    List.of(), TestEntries.copies(log.readFromOffset(log.end().nextOffset(), 100)), name);
            List<EntryId> terms = new ArrayList<>();
            List<ConfigurationAt> configurations = new ArrayList<>();
            for (Entry entry : entries.subList(0, last)) {
                if (terms.isEmpty() || terms.getLast().term() != entry.term()) {
                    terms.add(entry.id());
                }
                if (entry.configuration() != null) {
                    configurations.add(new ConfigurationAt(entry.index(), entry.configuration()));
                }
            }
            assertEquals(terms, log.terms(), name);
            assertEquals(configurations, log.configurations(), name);
            for (int i = 0; i < 3; i++) {
                checkSome();
            }
        }

        private void checkFrom(long index, List<Entry> read) {
            for (int i = 0; i < read.size(); i++) {
                assertArrayEquals(
                        entries.get((int) index - 1 + i).frame(), read.get(i).frame(), name);
            }
        }

        private long expectedOffset(long timestampMs, long fromOffset) {
            return entries.subList(0, (int) log.end().lastIndex()).stream()
                    .filter(entry -> EntryFrame.maxTimestampMs(entry) >= timestampMs
                            && EntryFrame.nextOffset(entry) > fromOffset)
                    .mapToLong(EntryFrame::baseOffset)
                    .findFirst()
                    .orElse(-1);
        }

        private void checkFiles() {
            Map<Path, byte[]> actual = disk.contents();
            Map<Path, byte[]> expected = scenario.files;
            assertEquals(logs(expected), logs(actual), name);
            List<Path> closed = logs(actual).subList(0, logs(actual).size() - 1);
            for (Path path : logs(actual)) {
                // Direct I/O may have padded the active segment.
                int length = expected.get(path).length;
                int padding = closed.contains(path) || actual.get(path).length == length
                        ? 0
                        : -length & (FileIo.BLOCK_BYTES - 1);
                assertArrayEquals(
                        Arrays.copyOf(expected.get(path), length + padding),
                        actual.get(path),
                        () -> name + ": " + path);
            }
            for (Path path : closed) {
                Path index = SegmentNames.index(
                        DIRECTORY, SegmentNames.number(path.getFileName().toString(), ".log"));
                assertArrayEquals(expected.get(index), actual.get(index), () -> name + ": " + index);
            }
            Path manifest = SegmentNames.manifest(DIRECTORY);
            assertTrue(
                    closed.isEmpty() || Arrays.equals(expected.get(manifest), actual.get(manifest)),
                    name + ": manifest");
        }

        private static List<Path> logs(Map<Path, byte[]> contents) {
            return contents.keySet().stream()
                    .filter(path -> path.toString().endsWith(".log"))
                    .sorted()
                    .toList();
        }

        private void assertNothingOpen() throws IOException {
            log.close();
            pool.close();
            assertEquals(0, disk.openHandles(), name);
            assertEquals(
                    List.of(),
                    disk.list(DIRECTORY).stream()
                            .filter(file -> file.endsWith(".tmp"))
                            .toList(),
                    name);
        }
    }
}
