package dev.balsa.broker.partition.compaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.DiskFull;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * Three replicas compact one random log, copy prefixes from each other and repair corrupt files. Before every disk
 * operation, a crash image of the replica is checked against the log; some histories continue from such an image, or
 * hit a full disk.
 *
 * <p>Must detect: a missing fsync of a file, the manifest or their directory; deleting a file before the manifest is
 * durable; removing a tombstone before its values; mixing versions of a prefix in a transfer; repairing from a peer
 * that has cleaned less; keeping aborted records without their mark; a copy that loses a record.
 */
class CompactionModelTest {
    private static final int HISTORIES = Integer.getInteger("balsa.model.histories", 40);
    private static final long FIRST_SEED = Long.getLong("balsa.model.seed", 1);
    private static final int STEPS = 60;
    private static final Path DIRECTORY = Path.of("/topics/keys-0");
    private static final RaftGroupId GROUP = new RaftGroupId(7);

    private final Map<String, Integer> totals = new TreeMap<>();

    @Test
    void everyCrashImageHoldsTheLatestValuesAndNoDeletedKey() {
        for (long seed = FIRST_SEED; seed < FIRST_SEED + HISTORIES; seed++) {
            try {
                new History(seed).run();
            } catch (IOException | RuntimeException | AssertionError e) {
                throw new AssertionError("-Dbalsa.model.seed=" + seed + " -Dbalsa.model.histories=1", e);
            }
        }
        System.out.println("Compaction model: " + totals);
        if (HISTORIES >= 40) {
            assertEquals(
                    Set.of(
                            "crash images",
                            "crashes",
                            "full disks",
                            "passes",
                            "copies",
                            "partial passes",
                            "transfers",
                            "resumed transfers",
                            "restarted transfers",
                            "repairs"),
                    totals.keySet());
        }
    }

    @Test
    void prefixIsRepairedFromAPeerThatHasCleanedLessOnlyBelowTheLogStart() throws IOException {
        History history = new History(FIRST_SEED);
        for (int i = 0; i < 20; i++) {
            history.log.appendBatch();
        }
        History.Replica own = history.replicas.getFirst();
        History.Replica peer = history.replicas.get(1);
        peer.pass(0, 0, 100);
        history.log.deleteBefore(history.log.endOffset() / 2);
        own.pass(0, 0, 100);
        assertTrue(peer.files.prefix().cleanOffset() < own.files.prefix().cleanOffset());

        CompactedPrefix prefix = own.files.prefix();
        try (var transfer = new PrefixTransfer(own.files, history.limits, () -> 0)) {
            assertTrue(transfer.accept(PrefixChunk.read(peer.files, prefix.startOffset(), 0, prefix.endOffset(), 500)));
        }
    }

    private void count(String event) {
        totals.merge(event, 1, Integer::sum);
    }

    private interface Work {
        void run() throws IOException;
    }

    private final class History {
        private final SplittableRandom random;
        private final ModelLog log;
        private final FileLimits limits;
        private final List<Replica> replicas = new ArrayList<>();
        private long nowMs;

        /** Until a replica cleans, every prefix has all records. */
        private boolean hasCleaned;

        History(long seed) {
            random = new SplittableRandom(seed);
            log = new ModelLog(random);
            limits = new FileLimits(400 << random.nextInt(4), random.nextBoolean() ? Long.MAX_VALUE : 60, 0);
            for (int i = 0; i < 3; i++) {
                replicas.add(new Replica());
            }
        }

        void run() throws IOException {
            for (int step = 0; step < STEPS; step++) {
                nowMs++;
                // The last replica is mostly away.
                Replica replica = replicas.get(random.nextInt(2));
                int choice = random.nextInt(20);
                if (choice < 7) {
                    for (int i = random.nextInt(8); i >= 0; i--) {
                        log.appendBatch();
                    }
                } else if (choice < 15 && random.nextInt(hasCleaned ? 4 : 1) == 0 && step < STEPS / 2) {
                    replica.withFaults(() -> replica.pass(0, 0, 100));
                    count("copies");
                } else if (choice < 15) {
                    replica.withFaults(() -> replica.clean(random.nextInt(3) == 0 ? 100 : 4_000));
                } else if (choice < 18) {
                    Replica away = replicas.getLast();
                    away.withFaults(() -> away.copy(replica.files.endOffset(), 2 + random.nextInt(30)));
                } else if (choice == 18) {
                    corruptAndRepair(replica);
                } else if (random.nextInt(3) == 0) {
                    log.deleteBefore(random.nextLong(log.endOffset() / 2 + 1));
                }
            }
            for (Replica replica : replicas) {
                replica.converge();
            }
        }

        private void corruptAndRepair(Replica replica) throws IOException {
            List<CompactedFile> files = replica.files.prefix().files();
            if (files.isEmpty()) {
                return;
            }
            CompactedFile file = files.get(random.nextInt(files.size()));
            replica.disk.flipBit(DIRECTORY.resolve(file.name()), random.nextLong(file.sizeBytes()), 1);
            replica.checksImages = false;
            while (replica.files.scrub(128) > 0) {
                nowMs++;
            }
            assertEquals(1, replica.files.corruption().size());
            // The peers may have cleaned less than this replica, until one of them catches up.
            replica.copy(0, 30);
            if (replica.files.isCorrupt()) {
                replicas.get(1 - replicas.indexOf(replica)).converge();
                replica.copy(0, Integer.MAX_VALUE);
            }
            assertEquals(List.of(), replica.files.corruption());
            replica.checksImages = true;
            check(replica.files);
            count("repairs");
        }

        /** Returns the prefix's records after checking them against the log. */
        private List<ModelLog.Item> check(PrefixStore files) throws IOException {
            CompactedPrefix prefix = files.prefix();
            List<ModelLog.Item> held = new ArrayList<>();
            List<Long> offsets = new ArrayList<>();
            int abortedBatches = 0;
            for (CompactedFile file : prefix.files()) {
                int first = held.size();
                for (StoredEntry batch : files.read(file.baseOffset(), Integer.MAX_VALUE)) {
                    assertEquals(log.isAborted(batch), batch.header().isAborted());
                    ModelLog.decode(batch).stream()
                            .map(ModelLog.Item::offset)
                            .filter(offset -> offset >= log.startOffset())
                            .forEach(offsets::add);
                    if (log.isAborted(batch)) {
                        abortedBatches += batch.header().nextOffset() > log.startOffset() ? 1 : 0;
                    } else {
                        held.addAll(ModelLog.decode(batch));
                    }
                }
                assertEquals(
                        held.subList(first, held.size()).stream()
                                .filter(item -> item.key() != null && item.value() == null)
                                .mapToLong(ModelLog.Item::offset)
                                .findFirst()
                                .orElse(CompactedFile.NO_TOMBSTONE),
                        file.firstTombstoneOffset());
            }
            assertTrue(new HashSet<>(log.committed()).containsAll(held), "holds only committed records");
            List<Long> written = log.offsetsBefore(prefix.endOffset());
            if (!hasCleaned) {
                assertEquals(written, offsets);
            } else if (written.contains(log.endOffset() - 1)) {
                assertTrue(offsets.contains(log.endOffset() - 1), "the last offset has lost its record");
            }
            assertTrue(
                    prefix.cleanOffset() < prefix.endOffset() || abortedBatches <= 1,
                    "only a batch that was the last may be aborted");
            assertTrue(prefix.startOffset() <= log.startOffset());
            List<ModelLog.Item> readable = new ArrayList<>(held);
            log.committed().stream()
                    .filter(item -> item.offset() >= prefix.endOffset())
                    .forEach(readable::add);
            assertEquals(table(log.committed()), table(readable));
            for (ModelLog.Item latest : latest(log.committed()).values()) {
                assertTrue(
                        latest.offset() < prefix.tombstoneOffset() || readable.contains(latest),
                        () -> latest + " was removed early");
            }
            return held;
        }

        private Map<String, ModelLog.Item> latest(List<ModelLog.Item> items) {
            Map<String, ModelLog.Item> latest = new HashMap<>();
            for (ModelLog.Item item : items) {
                if (item.key() != null && item.offset() >= log.startOffset()) {
                    latest.put(item.key(), item);
                }
            }
            return latest;
        }

        private Map<String, ModelLog.Item> table(List<ModelLog.Item> items) {
            Map<String, ModelLog.Item> table = latest(items);
            table.values().removeIf(item -> item.value() == null);
            return table;
        }

        private final class Replica {
            private CrashFs disk = new CrashFs(random.nextLong());
            private PrefixStore files = new PrefixStore(disk, DIRECTORY, GROUP);
            private boolean checksImages = true;

            /** The end of the prefix as of the last commit, on which the deletion of segments relies. */
            private long promisedOffset;

            Replica() {
                watch();
            }

            private void watch() {
                files.setListener(() -> promisedOffset = files.endOffset());
                disk.fail("never", Integer.MAX_VALUE, attempt -> {
                    if (attempt.number() > 0 && checksImages) {
                        checkCrashImage();
                    }
                    return false;
                });
            }

            private void checkCrashImage() {
                try {
                    PrefixStore recovered = PrefixStore.open(disk.afterPowerCut(random), DIRECTORY, GROUP);
                    assertTrue(recovered.endOffset() >= promisedOffset, "the prefix has shrunk");
                    check(recovered);
                    for (CompactedFile file : recovered.incoming().files()) {
                        recovered.read(recovered.incoming(), file.baseOffset(), Integer.MAX_VALUE);
                    }
                    count("crash images");
                } catch (IOException e) {
                    throw new AssertionError("a crash image is unreadable", e);
                }
            }

            void withFaults(Work work) throws IOException {
                int fault = random.nextInt(8);
                if (fault < 2) {
                    disk.cutAtOperation(disk.operations() + 1 + random.nextInt(40));
                } else if (fault == 2) {
                    long usedBytes = disk.contents().values().stream()
                            .mapToLong(file -> file.length)
                            .sum();
                    disk.limitBytes(usedBytes + random.nextInt(1_500));
                }
                try {
                    work.run();
                } catch (PowerCutException cut) {
                    disk = fault == 0 ? disk.afterPowerCut(random) : disk.afterKill();
                    files = PrefixStore.open(disk, DIRECTORY, GROUP);
                    promisedOffset = files.endOffset();
                    watch();
                    count("crashes");
                } catch (IOException e) {
                    DiskFull.rethrowUnlessFull(e);
                    count("full disks");
                }
                disk.cutAtOperation(Long.MAX_VALUE);
                disk.limitBytes(Long.MAX_VALUE);
                check(files);
            }

            void clean(int memoryBytes) throws IOException {
                hasCleaned = true;
                pass(log.endOffset(), files.prefix().cleanOffsetAt(nowMs - random.nextInt(4)), memoryBytes);
                count(files.prefix().cleanOffset() < log.endOffset() ? "partial passes" : "passes");
            }

            void pass(long boundaryOffset, long horizon, int memoryBytes) throws IOException {
                long lastOffset = Math.max(0, log.endOffset() - 1);
                var goal = new CleaningPass.Goal(
                        log.startOffset(),
                        boundaryOffset,
                        log.endOffset(),
                        Math.min(horizon, lastOffset),
                        lastOffset,
                        memoryBytes,
                        limits);
                try (CleaningPass pass = new CleaningPass(
                        files,
                        (offset, _) -> log.read(offset),
                        (_, _) -> log::isAborted,
                        goal,
                        new SipHash(nowMs, 1),
                        () -> nowMs)) {
                    while (!pass.isDone()) {
                        pass.step();
                    }
                }
            }

            /** Copies from random peers, and gives up after this many requests. */
            void copy(long targetOffset, int maxRequests) throws IOException {
                if (files.incoming().endOffset() > 0) {
                    count("resumed transfers");
                }
                try (PrefixTransfer transfer = new PrefixTransfer(files, limits, () -> nowMs)) {
                    long fromOffset = 0;
                    for (int i = 0; i < maxRequests; i++) {
                        PrefixTransfer.Range range = transfer.advance(targetOffset);
                        if (range == null) {
                            assertTrue(files.endOffset() >= targetOffset);
                            count("transfers");
                            return;
                        }
                        if (range.fromOffset() < fromOffset) {
                            count("restarted transfers");
                        }
                        fromOffset = range.fromOffset();
                        Replica peer = replicas.get(random.nextInt(replicas.size()));
                        if (!peer.equals(this)
                                && Math.max(peer.files.endOffset(), log.startOffset()) >= range.toOffset()) {
                            transfer.accept(
                                    PrefixChunk.read(peer.files, log.startOffset(), fromOffset, range.toOffset(), 500));
                        }
                    }
                }
            }

            /** Cleans until exactly the live keys and the last record are left, and no other file. */
            void converge() throws IOException {
                do {
                    clean(1 << 16);
                    assertEquals(log.endOffset(), files.prefix().cleanOffset(), "gaps take further passes");
                    nowMs += 10;
                } while (files.prefix().firstTombstoneOffset() < log.endOffset() - 1);
                List<ModelLog.Item> held = check(files).stream()
                        .filter(item -> item.offset() >= log.startOffset() && item.offset() < log.endOffset() - 1)
                        .toList();
                assertEquals(
                        table(log.committed()).values().stream()
                                .filter(item -> item.offset() < log.endOffset() - 1)
                                .sorted(Comparator.comparingLong(ModelLog.Item::offset))
                                .toList(),
                        held);
                assertEquals(
                        files.prefix().files().size() + 1, disk.list(DIRECTORY).size());
                assertEquals(0, disk.openHandles());
            }
        }
    }
}
