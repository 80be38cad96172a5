package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.store.DirectoryStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogJournal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests replica placement, isolation and failure with several data directories. */
class LogDirectoriesTest {
    private static final Path A = Path.of("/disk1");
    private static final Path B = Path.of("/disk2");
    private static final Path C = Path.of("/disk3");
    private static final List<Path> ALL = List.of(A, B, C);

    private CrashFs disk = new CrashFs(1);
    private @Nullable LogDirectories open;
    private long nowNanos;
    private long ids;

    @BeforeEach
    void format() throws IOException {
        new Provisioning(disk, ALL, () -> new UUID(9, ++ids))
                .format(new DataDirectory.Identity("c", 1, StoreFixture.SELF.incarnation(), List.of()));
    }

    @AfterEach
    void close() throws IOException {
        if (open != null) {
            open.close();
        }
    }

    /** Opens manually stepped stores, which work only during blocking calls. */
    private LogDirectories open() throws IOException {
        List<DirectoryStore> stores = new ArrayList<>();
        for (Path path : ALL) {
            stores.add(DirectoryStore.openManual(
                    disk, path, StoreFixture.SMALL, () -> nowNanos, new BackgroundScheduler(() -> nowNanos)));
        }
        LogDirectories opened = new LogDirectories(disk, stores, new BackgroundScheduler(() -> nowNanos));
        open = opened;
        return opened;
    }

    private static List<GroupDescriptor> descriptors(long... groups) {
        List<GroupDescriptor> all = new ArrayList<>();
        for (long group : groups) {
            all.add(StoreFixture.descriptor(group));
        }
        return all;
    }

    private static Path directoryOf(LogDirectories logs, long group) {
        List<Path> directories = logs.stores().stream()
                .filter(store -> store.log(new RaftGroupId(group)) != null)
                .map(DirectoryStore::directory)
                .toList();
        assertEquals(1, directories.size(), "directories of " + group + ": " + directories);
        return directories.getFirst();
    }

    @Test
    void newReplicasGoToLeastLoadedDirectory() throws IOException {
        LogDirectories logs = open();
        logs.create(List.of(StoreFixture.descriptor(RaftGroupId.METADATA.value())));
        assertEquals(
                A, directoryOf(logs, RaftGroupId.METADATA.value()), "the metadata group is in the first directory");
        List<GroupLog> created = logs.create(descriptors(5, 6, 7, 8, 9));
        assertEquals(
                List.of(5L, 6L, 7L, 8L, 9L),
                created.stream().map(log -> log.descriptor().group().value()).toList());
        assertEquals(
                List.of(2, 2, 2),
                logs.stores().stream().map(DirectoryStore::groupCount).toList());
        for (long dropped : new long[] {5, 8}) {
            // The directory that loses replicas is refilled first.
            logs.drop(new RaftGroupId(dropped));
            assertNull(logs.log(new RaftGroupId(dropped)));
        }
        logs.create(descriptors(10, 11));
        assertEquals(
                List.of(2, 2, 2),
                logs.stores().stream().map(DirectoryStore::groupCount).toList());
    }

    @Test
    void replicaKeepsItsDirectory() throws IOException {
        LogDirectories logs = open();
        logs.create(descriptors(1, 2, 3));
        Map<Long, Path> before = Map.of(1L, directoryOf(logs, 1), 2L, directoryOf(logs, 2), 3L, directoryOf(logs, 3));
        List<GroupLog> again = logs.create(descriptors(3, 1, 4));
        assertEquals(before.get(3L), directoryOf(logs, 3));
        assertSame(logs.log(new RaftGroupId(3)), again.getFirst());
        logs.close();
        disk = disk.afterPowerCut(new SplittableRandom(3));
        LogDirectories next = open();
        assertEquals(
                List.of(1L, 2L, 3L, 4L),
                next.groups().stream()
                        .map(log -> log.descriptor().group().value())
                        .toList());
        before.forEach((group, path) -> assertEquals(path, directoryOf(next, group)));
    }

    @Test
    void retriedCreateDoesNotDuplicateReplicas() throws IOException {
        LogDirectories logs = open();
        // The third replica goes to the third directory, which is too full to move a leftover aside.
        disk.createDirectories(C.resolve("topics/t-3"));
        disk.fail(
                "No space left on device",
                1,
                attempt -> attempt.operation() == DiskOperation.RENAME
                        && attempt.path().startsWith(C));
        assertThrows(IOException.class, () -> logs.create(descriptors(1, 2, 3)));
        assertNotNull(logs.log(new RaftGroupId(1)));
        Path first = directoryOf(logs, 1);
        logs.create(descriptors(1, 2, 3));
        assertEquals(first, directoryOf(logs, 1));
        for (long group = 1; group <= 3; group++) {
            assertNotNull(directoryOf(logs, group));
        }
    }

    @Test
    void eachDirectoryHasItsOwnJournalAndSyncs() throws IOException {
        LogDirectories logs = open();
        List<GroupLog> created = logs.create(descriptors(1, 2, 3));
        assertEquals(3, logs.journals().size());
        List<RecordingListener> listeners = new ArrayList<>();
        for (GroupLog log : created) {
            log.recovered();
            LogJournal journal = logs.journalOf(log);
            assertTrue(logs.journals().contains(journal));
            RecordingListener listener = new RecordingListener();
            listeners.add(listener);
            journal.openWriter(listener)
                    .append(
                            log,
                            new Persist(
                                    1,
                                    0,
                                    new HardState(7, StoreFixture.SELF),
                                    List.of(TestEntries.data(1, 1, 0, 1, 1, 100, new SplittableRandom(1))),
                                    List.of()));
        }
        logs.stores().get(1).stores().getFirst().stepJournal();
        assertEquals(
                List.of(0L, 1L, 0L),
                listeners.stream().map(listener -> listener.durableTicket).toList());
    }

    @Test
    void rejectsJournalOfAnotherDirectory() throws IOException {
        LogDirectories logs = open();
        logs.create(descriptors(1, 2, 3));
        logs.close();
        open = null;
        // Swap the two journals.
        Path aside = A.resolve("aside");
        disk.rename(A.resolve("journal"), aside);
        disk.rename(B.resolve("journal"), A.resolve("journal"));
        disk.rename(aside, B.resolve("journal"));
        assertThrows(IOException.class, this::open);
    }

    @Test
    void rejectsReplicaInTwoDirectories() throws IOException {
        LogDirectories logs = open();
        logs.stores().get(0).create(descriptors(1));
        logs.stores().get(2).create(descriptors(1));
        logs.close();
        open = null;
        IOException rejected = assertThrows(IOException.class, this::open);
        String message = String.valueOf(rejected.getMessage());
        assertTrue(
                message.contains("t-1") && message.contains(A.toString()) && message.contains(C.toString()), message);
        assertTrue(message.contains("let it join as a new replica"), message);
    }

    @Test
    void oneFailedDirectoryFailsStoreAndAllStillClose() throws IOException {
        LogDirectories logs = open();
        GroupLog log = logs.create(descriptors(1, 2, 3)).get(1);
        log.recovered();
        RecordingListener listener = new RecordingListener();
        disk.fail(
                "Input/output error",
                1,
                attempt -> attempt.operation() == DiskOperation.FORCE
                        && attempt.path().startsWith(B));
        logs.journalOf(log)
                .openWriter(listener)
                .append(log, new Persist(1, 0, new HardState(2, StoreFixture.SELF), List.of(), List.of()));
        logs.stores().get(1).stores().getFirst().stepJournal();
        assertEquals(1, listener.failures.size());
        assertEquals(StoreHealth.FAILED, logs.health());
        String failure = String.valueOf(logs.failure());
        assertTrue(failure.startsWith(B + ": ") && failure.contains("Input/output error"), failure);
        logs.close();
        open = null;
        assertEquals(0, disk.openHandles());
    }

    @Test
    void memoryAndOpenFileLimitsAreShared() throws IOException {
        LogStoreSettings share = LogStoreSettings.DEFAULT.shareOf(3);
        assertTrue(3 * share.memoryBytes() <= LogStoreSettings.DEFAULT.memoryBytes());
        assertTrue(3 * share.segments().maxOpenFiles()
                <= LogStoreSettings.DEFAULT.segments().maxOpenFiles());
        // Enough for one directory, not for the journals of three.
        disk.setMaxOpenFiles(LogStoreSettings.DEFAULT.segments().maxOpenFiles() + 4 + 256);
        LogStoreSettings settings = new LogStoreSettings(64 << 10, 200, LogStoreSettings.DEFAULT.segments());
        IOException rejected = assertThrows(IOException.class, () -> LogDirectories.open(disk, ALL, settings));
        assertTrue(String.valueOf(rejected.getMessage()).contains("ulimit -n"), rejected.getMessage());
    }

    @Test
    void failedRecoveryClosesAllDirectories() throws IOException {
        LogDirectories logs = open();
        logs.create(descriptors(1, 2, 3));
        logs.close();
        open = null;
        String name = disk.list(C.resolve("journal")).getFirst();
        disk.delete(C.resolve("journal").resolve(name));
        assertThrows(
                IOException.class,
                () -> LogDirectories.open(disk, ALL, StoreFixture.SMALL).close());
        assertEquals(0, disk.openHandles(), "the healthy directories are closed again");
    }
}
