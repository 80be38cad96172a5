package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.LogView;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.UnreadableEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Corrupts every kind of store file: corruption must be detected, never served, and repairable from a peer. */
class StoreCorruptionTest {
    private static final int CORRUPTIONS = Integer.getInteger("balsa.corruption.rounds", 150);
    private static final int ENTRIES = 60;

    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
    private PartitionLog log = fixture.create(1);
    private final List<Entry> peerEntries = new ArrayList<>();

    StoreCorruptionTest() throws IOException {
        fixture.fill(log, 1, ENTRIES, 2_000);
        fixture.store().close();
        fixture.disk = fixture.disk.afterKill();
        reopen();
        for (long index = 1; index <= ENTRIES; index++) {
            peerEntries.add(log.read(index, 1).getFirst());
        }
    }

    private void reopen() throws IOException {
        fixture.open();
        log = fixture.log(1);
        log.recovered();
        log.onCommitted(ENTRIES);
        fixture.runUntilIdle();
    }

    /** Repairs a few entries at a time, as a peer would. */
    private void repairAll(SplittableRandom random) throws IOException {
        while (!log.corruption().isEmpty()) {
            CorruptRange range = log.corruption().getFirst();
            long to = range.firstIndex() + random.nextLong(range.lastIndex() - range.firstIndex() + 1);
            log.repair(peerEntries.subList((int) range.firstIndex() - 1, (int) to));
        }
    }

    private void assertServesNothingWrong(String context) throws IOException {
        for (Entry entry : peerEntries) {
            try {
                Entry read = log.read(entry.index(), 1).getFirst();
                assertTrue(Arrays.equals(entry.frame(), read.frame()), context);
            } catch (CorruptEntryException rejected) {
                assertFalse(fixture.corruption().isEmpty() && isScrubbed, () -> context + ": " + rejected);
            }
        }
    }

    private boolean isScrubbed;

    private String corruptRandomFile(SplittableRandom random, Path directory) throws IOException {
        List<String> names = fixture.disk.list(directory);
        Path path = directory.resolve(names.get(random.nextInt(names.size())));
        byte[] content = fixture.disk.content(path);
        int position = random.nextInt(content.length);
        int length = Math.min(content.length - position, 1 + random.nextInt(5_000));
        switch (random.nextInt(6)) {
            case 0, 1 -> fixture.disk.flipBit(path, position, random.nextInt(8));
            case 2 -> fixture.disk.corrupt(path, position, new byte[length]);
            case 3 -> {
                // Simulate a misdirected write.
                int from = random.nextInt(content.length - length + 1);
                fixture.disk.corrupt(path, position, Arrays.copyOfRange(content, from, from + length));
            }
            case 4 -> {
                try (FileHandle file = fixture.disk.open(path)) {
                    file.truncate(position);
                }
            }
            default -> fixture.disk.delete(path);
        }
        return path + " at " + position + " of " + content.length;
    }

    @Test
    void segmentCorruptionIsDetectedAndRepairedExactly() throws IOException {
        CrashFs intact = fixture.disk;
        int repaired = 0;
        for (int seed = 0; seed < CORRUPTIONS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            fixture.disk = intact.afterKill();
            reopen();
            isScrubbed = false;
            String context = "seed " + seed + ": " + corruptRandomFile(random, StoreFixture.topic(1));
            assertServesNothingWrong(context);
            boolean isRestarted = random.nextInt(3) == 0;
            if (isRestarted) {
                fixture.disk = fixture.disk.afterKill();
                try {
                    reopen();
                } catch (IOException rejection) {
                    assertTrue(
                            String.valueOf(rejection.getMessage()).contains("cannot be reconstructed"),
                            () -> context + ": " + rejection);
                    continue;
                }
            }
            ((ReplicaLog) log).requestScrub();
            fixture.runUntilIdle();
            isScrubbed = true;
            assertNull(fixture.store().failure(), context);
            repaired += log.corruption().isEmpty() ? 0 : 1;
            assertServesNothingWrong(context);
            repairAll(random);
            fixture.runUntilIdle();
            for (Entry entry : peerEntries) {
                assertArrayEquals(
                        entry.frame(), log.read(entry.index(), 1).getFirst().frame(), context);
            }
            assertSegmentsEqual(intact, context);
        }
        assertTrue(repaired > CORRUPTIONS / 4, repaired + " of " + CORRUPTIONS + " needed a peer");
    }

    @Test
    void startsWithCorruptLastEntry() throws IOException {
        List<String> names = fixture.disk.list(StoreFixture.topic(1)).stream()
                .filter(name -> name.endsWith(".log"))
                .toList();
        Path active = StoreFixture.topic(1).resolve(names.getLast());
        fixture.disk = fixture.disk.afterKill();
        fixture.disk.flipBit(active, fixture.disk.content(active).length - 10, 3);
        fixture.open();
        log = fixture.log(1);
        RecoveredLog recovered = log.recovered();
        assertEquals(ENTRIES, recovered.lastIndex());
        assertEquals(ENTRIES, recovered.storedIndex());
        UnreadableEntry unreadable = recovered.unreadable();
        assertEquals(peerEntries.getLast().id(), unreadable == null ? null : unreadable.id());
        LogView view = new LogView(recovered, 0);
        assertEquals(
                AppendState.after(peerEntries.getLast()).nextOffset(),
                AppendState.after(view.last()).nextOffset());
        Entry next = fixture.data(ENTRIES + 1, 2_000);
        fixture.writer().append(log, fixture.write(next));
        log.onCommitted(ENTRIES + 1);
        fixture.step();
        fixture.runUntilIdle();
        repairAll(new SplittableRandom(1));
        assertEquals(List.of(), fixture.corruption());
        for (Entry entry : peerEntries) {
            assertArrayEquals(
                    entry.frame(), log.read(entry.index(), 1).getFirst().frame());
        }
        assertArrayEquals(next.frame(), log.read(next.index(), 1).getFirst().frame());
    }

    private void assertSegmentsEqual(CrashFs intact, String context) throws IOException {
        for (String name : intact.list(StoreFixture.topic(1))) {
            if (name.endsWith(".log")) {
                Path path = StoreFixture.topic(1).resolve(name);
                assertArrayEquals(intact.content(path), fixture.disk.content(path), () -> context + ", " + name);
            }
        }
    }

    @Test
    void journalCorruptionIsRejectedOrHarmless() throws IOException {
        CrashFs intact = fixture.disk;
        int rejected = 0;
        int started = 0;
        for (int seed = 0; seed < CORRUPTIONS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            fixture.disk = intact.afterKill();
            String context =
                    "seed " + seed + ": " + corruptRandomFile(random, StoreFixture.DIRECTORY.resolve("journal"));
            try {
                fixture.open();
            } catch (IOException rejection) {
                String message = String.valueOf(rejection.getMessage());
                assertTrue(message.contains("as a new replica") || message.contains("was removed"), message);
                rejected++;
                continue;
            }
            started++;
            log = fixture.log(1);
            var recovered = log.recovered();
            assertEquals(ENTRIES, recovered.lastIndex(), context);
            assertServesNothingWrong(context);
        }
        assertTrue(
                rejected > CORRUPTIONS / 20 && started > CORRUPTIONS / 20,
                rejected + " rejected, " + started + " started");
    }

    /** A lost frame fails startup only if a replica still needs its records. */
    @Test
    void corruptingAnyJournalBlockIsRejectedOrHarmless() throws IOException {
        // Write a vote that exists in only one frame, followed by more frames.
        fixture.writer().append(log, fixture.vote(9));
        fixture.step();
        fixture.create(2);
        fixture.create(3);
        CrashFs intact = fixture.disk;
        int rejected = 0;
        int tolerated = 0;
        Path journal = StoreFixture.DIRECTORY.resolve("journal");
        for (String name : intact.list(journal)) {
            for (int position = 100; position < StoreFixture.JOURNAL_FILE_BYTES; position += 4096) {
                fixture.disk = intact.afterKill();
                fixture.disk.flipBit(journal.resolve(name), position, 3);
                String context = name + " at " + position;
                try {
                    fixture.open();
                } catch (IOException rejection) {
                    String message = String.valueOf(rejection.getMessage());
                    assertTrue(message.contains("as a new replica"), () -> context + ": " + message);
                    rejected++;
                    continue;
                }
                tolerated += fixture.store().recoveryReport().journalCorruptions();
                log = fixture.log(1);
                var recovered = log.recovered();
                assertEquals(ENTRIES, recovered.lastIndex(), context);
                assertEquals(new HardState(9, StoreFixture.SELF), recovered.hardState(), context);
                assertServesNothingWrong(context);
            }
        }
        assertTrue(rejected > 3 && tolerated > 0, rejected + " rejected, " + tolerated + " harmless lost frames");
    }

    @Test
    void readErrorIsRepairableCorruption() throws IOException {
        fixture.disk.fail(
                "Input/output error",
                3,
                attempt -> attempt.operation() == DiskOperation.READ
                        && attempt.path().toString().endsWith("00000000000000000007.log"));
        ((ReplicaLog) log).requestScrub();
        fixture.runUntilIdle();
        assertNull(fixture.store().failure());
        assertEquals(8, fixture.corruption().getFirst().firstIndex());
        repairAll(new SplittableRandom(1));
        assertEquals(List.of(), fixture.corruption());
        assertArrayEquals(peerEntries.get(8).frame(), log.read(9, 1).getFirst().frame());
    }

    @Test
    void repairRejectsMismatchedEntries() throws IOException {
        fixture.disk.flipBit(StoreFixture.topic(1).resolve("00000000000000000007.log"), 1_000, 3);
        ((ReplicaLog) log).requestScrub();
        fixture.runUntilIdle();
        CorruptRange range = log.corruption().getFirst();
        int first = (int) range.firstIndex();
        assertThrows(IllegalArgumentException.class, () -> log.repair(List.of(peerEntries.get(first))));
        assertThrows(IllegalArgumentException.class, () -> log.repair(List.of(fixture.data(first, 1_999))));
        assertEquals(List.of(range), log.corruption());
        assertEquals(List.of(), log.repair(peerEntries.subList(first - 1, (int) range.lastIndex())));
    }
}
