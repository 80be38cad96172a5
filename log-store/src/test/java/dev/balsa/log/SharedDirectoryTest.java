package dev.balsa.log;

import static dev.balsa.log.StoreFixture.DIRECTORY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.store.DirectoryStore;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.log.store.StoreInspection;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the journals of one data directory share, and how their number and contents are checked. */
class SharedDirectoryTest {
    private static final long GIB = 1L << 30;
    private static final long JOURNAL_BYTES = StoreFixture.SMALL.journalBytes();

    private final SplittableRandom random = new SplittableRandom(1);
    private CrashFs disk = new CrashFs(1);
    private LogStoreSettings settings = StoreFixture.SMALL;
    private long nowNanos;

    @BeforeEach
    void format() throws IOException {
        DataDirectory.format(disk, DIRECTORY, new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
    }

    private DirectoryStore start(int journals) throws IOException {
        return start(journals, /* loops= */ journals);
    }

    private DirectoryStore start(int journals, int loops) throws IOException {
        disk = disk.afterKill();
        return open(journals, loops);
    }

    private DirectoryStore open(int journals, int loops) throws IOException {
        return DirectoryStore.openManual(
                disk,
                DIRECTORY,
                settings.withJournalCount(new JournalCount(journals, /* isAutomatic= */ false, loops)),
                () -> nowNanos,
                new BackgroundScheduler(() -> nowNanos));
    }

    private static List<GroupLog> create(DirectoryStore store, long... groups) throws IOException {
        List<GroupLog> logs = store.create(
                LongStream.of(groups).mapToObj(StoreFixture::descriptor).toList());
        logs.forEach(GroupLog::recovered);
        return logs;
    }

    private static List<List<Long>> placement(DirectoryStore store) {
        return store.stores().stream()
                .map(journal -> journal.logs().stream()
                        .map(log -> log.descriptor().group().value())
                        .toList())
                .toList();
    }

    private Persist write(long index, int bytes) {
        Entry entry = TestEntries.data(index, 1, index - 1, 1, 1000 + index, bytes, random);
        return new Persist(index, 0, null, List.of(entry), List.of());
    }

    private void run(DirectoryStore store, int steps, long stepNanos) {
        for (int i = 0; i < steps; i++) {
            nowNanos += stepNanos;
            for (JournaledLogStore journal : store.stores()) {
                journal.stepJournal();
                journal.stepBackground();
            }
        }
    }

    /** Gives each journal one group with committed entries. */
    private void fill(DirectoryStore store, int entries, int bytes) throws IOException {
        for (JournaledLogStore journal : store.stores()) {
            GroupLog log = create(store, journal.number()).getFirst();
            LogWriter writer = journal.openWriter(new RecordingListener());
            for (int index = 1; index <= entries; index++) {
                writer.append(log, write(index, bytes));
                log.onCommitted(index);
                run(store, 3, 100_000_000);
            }
        }
    }

    private void assertRejected(int journals, String problem) {
        List<Path> before = segmentFiles();
        IOException rejected = assertThrows(IOException.class, () -> start(journals));
        assertTrue(String.valueOf(rejected.getMessage()).contains(problem), rejected::toString);
        assertEquals(before, segmentFiles());
        assertEquals(0, disk.openHandles());
    }

    private List<Path> segmentFiles() {
        return disk.contents().keySet().stream()
                .filter(path -> path.startsWith(DIRECTORY.resolve("topics")))
                .sorted()
                .toList();
    }

    private List<String> lostJournals() throws IOException {
        try (StoreInspection inspection = StoreInspection.open(disk.afterKill(), DIRECTORY)) {
            return inspection.lostJournals();
        }
    }

    @Test
    void groupsOfOneLoopShareAJournalAndStayInIt() throws IOException {
        DirectoryStore store = start(2, /* loops= */ 3);
        create(store, 0, 1, 2, 3, 4, 5);
        assertEquals(List.of(List.of(0L, 2L, 3L, 5L), List.of(1L, 4L)), placement(store));

        store = start(3);
        assertSame(
                store.log(new RaftGroupId(2)),
                store.create(List.of(StoreFixture.descriptor(2))).getFirst());
        create(store, 8);
        assertEquals(List.of(List.of(0L, 2L, 3L, 5L), List.of(1L, 4L), List.of(8L)), placement(store));

        store = start(1);
        create(store, 7);
        assertEquals(List.of(List.of(0L, 2L, 3L, 5L, 7L), List.of(1L, 4L), List.of(8L)), placement(store));
    }

    @Test
    void automaticCountFollowsTheVolumeAndEveryCountTheFreeSpace() throws IOException {
        JournalCount automatic = new JournalCount(8, /* isAutomatic= */ true, /* loops= */ 8);
        assertEquals(1, automatic.fit(0, GIB / 2, 10 * GIB, 10 * GIB));
        assertEquals(4, automatic.fit(0, GIB / 2, 64 * GIB, 64 * GIB));
        assertEquals(8, automatic.fit(0, GIB / 2, 1000 * GIB, 1000 * GIB));
        assertEquals(8, automatic.fit(8, GIB / 2, 1000 * GIB, 0));

        start(1);
        disk = disk.afterKill();
        disk.reportFree(5 * JOURNAL_BYTES);
        assertEquals(3, open(8, /* loops= */ 8).stores().size());
    }

    @Test
    void directoryOfAGroupInAnotherJournalIsNotTaken() throws IOException {
        DirectoryStore store = start(2);
        create(store, 1);
        GroupDescriptor sameName = Copy.of(StoreFixture.descriptor(2))
                .with(GroupDescriptor::partition, 1)
                .build();

        IOException rejected = assertThrows(IOException.class, () -> store.create(List.of(sameName)));

        assertTrue(String.valueOf(rejected.getMessage()).contains("belongs to g1"), rejected::toString);
        assertEquals(1, store.groupCount());
    }

    @Test
    void emptiedJournalIsRejected() throws IOException {
        fill(start(3), 2, 100);
        assertEquals(List.of(), lostJournals());
        StoreLayout.deleteDirectory(disk, DIRECTORY.resolve("journal-2"));
        assertEquals(1, lostJournals().size());
        disk.createDirectories(DIRECTORY.resolve("journal-2"));
        assertEquals(1, lostJournals().size());
        assertRejected(1, "journal-2 holds no journal");
    }

    @Test
    void swappedJournalsAreRejected() throws IOException {
        fill(start(3), 2, 100);
        disk.rename(DIRECTORY.resolve("journal-1"), DIRECTORY.resolve("aside"));
        disk.rename(DIRECTORY.resolve("journal-2"), DIRECTORY.resolve("journal-1"));
        disk.rename(DIRECTORY.resolve("aside"), DIRECTORY.resolve("journal-2"));
        assertRejected(3, "journal-1 is corrupt");
    }

    @Test
    void staleOrMissingCountIsRejected() throws IOException {
        fill(start(3), 2, 100);
        disk.rename(DIRECTORY.resolve("balsa.journals.3"), DIRECTORY.resolve("balsa.journals.2"));
        assertEquals(1, lostJournals().size());
        assertRejected(1, "journal-2 is in use");
        disk.delete(DIRECTORY.resolve("balsa.journals.2"));
        assertRejected(3, "journal is in use");
    }

    @Test
    void groupInTwoJournalsIsRejected() throws IOException {
        for (JournaledLogStore journal : start(2).stores()) {
            journal.create(List.of(StoreFixture.descriptor(1)));
        }
        assertRejected(2, "one journal is a stale copy");
        try (StoreInspection inspection = StoreInspection.open(disk.afterKill(), DIRECTORY)) {
            assertEquals(1, inspection.duplicateReplicas().size());
        }
    }

    @Test
    void inspectionReportsTheLossOfAllJournalsWithTheirCount() throws IOException {
        fill(start(1), 2, 100);
        StoreLayout.deleteDirectory(disk, DIRECTORY.resolve("journal"));
        disk.delete(DIRECTORY.resolve("balsa.journals.1"));

        assertEquals(1, lostJournals().size());
        assertRejected(1, "holds no journal");
    }

    @Test
    void journalsWithoutSpareFilesShareTheLastFreeSpace() throws IOException {
        settings = settings.withPreallocatedJournal(false);
        var _ = create(start(3), 0, 1, 2);
        disk = disk.afterKill();
        disk.leaveFree(StoreFixture.JOURNAL_FILE_BYTES + 4096);

        assertEquals(3, open(3, 3).groupCount());
    }

    @Test
    void inspectionReadsEachReplicaFromItsJournal() throws IOException {
        fill(start(3), 4, 100);
        try (StoreInspection inspection = StoreInspection.open(disk.afterKill(), DIRECTORY)) {
            assertEquals(
                    List.of(0, 1, 2),
                    inspection.replicas().stream()
                            .map(StoreInspection.Replica::journal)
                            .toList());
            for (StoreInspection.Replica replica : inspection.replicas()) {
                List<Long> indexes = new ArrayList<>();
                inspection.entries(replica, entry -> indexes.add(entry.index()));
                assertEquals(List.of(1L, 2L, 3L, 4L), indexes);
            }
        }
    }

    @Test
    void failedFsyncOfOneJournalStopsAll() throws IOException {
        DirectoryStore store = start(2);
        List<GroupLog> logs = create(store, 0, 1);
        RecordingListener other = new RecordingListener();
        LogWriter otherWriter = store.stores().getFirst().openWriter(other);
        disk.fail("Input/output error", 1, attempt -> attempt.operation() == DiskOperation.FORCE);
        store.stores().getLast().openWriter(new RecordingListener()).append(logs.getLast(), write(1, 100));
        store.stores().getLast().stepJournal();

        otherWriter.append(logs.getFirst(), write(1, 100));
        run(store, 3, 1);

        assertEquals(1, other.failures.size());
        assertEquals(0, other.durableTicket);
        assertEquals(StoreHealth.FAILED, store.health());
    }

    @Test
    void queuesOfAllJournalsCountTowardOneLimit() throws IOException {
        DirectoryStore store = start(4);
        List<GroupLog> logs = create(store, 0, 1, 2, 3);
        store.limitHeap(2 * 35_000);
        for (JournaledLogStore journal : store.stores()) {
            assertEquals(StoreHealth.OPEN, store.health());
            journal.openWriter(new RecordingListener()).append(logs.get(journal.number()), write(1, 10_000));
        }
        store.stores().forEach(journal -> assertEquals(StoreHealth.CONGESTED, journal.health()));
        assertEquals(store.heapBytes(), store.stats().queuedBytes());

        run(store, 20, 100_000_000);
        assertEquals(StoreHealth.OPEN, store.health());
    }

    @Test
    void fullDiskStopsAllJournalsAndTheyShareOneReserve() throws IOException {
        settings = StoreFixture.settings(/* reserveBytes= */ 128 << 10);
        DirectoryStore store = start(3);
        run(store, 50, 100_000_000);
        assertEquals(64 << 10, disk.content(DIRECTORY.resolve("balsa.reserve")).length);

        disk.reportFree(1_000);
        nowNanos += 1_000_000_000;
        store.stores().getLast().stepBackground();
        store.stores().forEach(journal -> assertEquals(StoreHealth.READ_ONLY, journal.health()));
        assertFalse(disk.exists(DIRECTORY.resolve("balsa.reserve")));

        disk.reportFree(GIB);
        run(store, 50, 100_000_000);
        assertEquals(StoreHealth.OPEN, store.health());
    }

    @Test
    void journalsScrubAtTheRateOfOne() throws IOException {
        fill(start(4), 60, 10_000);
        DirectoryStore store = start(4);

        run(store, 1_000, 200_000);

        // 5 MiB/s for 0.2 s, and one more step of each journal.
        long scrubbed = store.stats().scrubbedBytes();
        assertTrue(scrubbed > 1 << 19 && scrubbed < (1 << 20) + 4 * (64 << 10), scrubbed + " bytes");
    }

    @Test
    void journalKeepsItsPlaceAmongThePositionsWhenOthersAreAdded() throws IOException {
        List<Path> paths = List.of(Path.of("/a"), Path.of("/b"));
        new Provisioning(disk, paths, () -> new UUID(9, random.nextLong()))
                .format(new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
        settings = settings.withJournalCount(new JournalCount(3, /* isAutomatic= */ false, /* loops= */ 3));
        try (LogDirectories logs = LogDirectories.stepped(disk, paths, settings, () -> nowNanos)) {
            assertEquals(List.of(0L, 0L, 1L, 1L, 2L, 2L), logs.perJournal(JournalStatus::number));
        }
        assertEquals(0, disk.openHandles());
    }
}
