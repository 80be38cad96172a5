package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.log.HardState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests a full disk: accepted writes are kept, votes remain possible, and the store recovers automatically. */
class DiskFullTest {
    private static final Path RESERVE = StoreFixture.DIRECTORY.resolve("balsa.reserve");
    private static final int RESERVE_BYTES = 128 << 10;

    private final StoreFixture fixture = new StoreFixture(StoreFixture.settings(RESERVE_BYTES));
    private final PartitionLog log = fixture.create(1);

    DiskFullTest() throws IOException {
        fixture.runUntilIdle();
    }

    /** The store must detect and verify free space within five seconds. */
    private void awaitResume() {
        for (int i = 0; i < 100; i++) {
            fixture.step();
        }
        assertEquals(StoreHealth.OPEN, fixture.store().health());
    }

    private static long used(CrashFs disk) {
        return disk.contents().values().stream()
                .mapToLong(content -> content.length)
                .sum();
    }

    @Test
    void turnsReadOnlyBeforeDiskIsFull() {
        assertEquals(StoreHealth.OPEN, fixture.store().health());
        fixture.disk.limitBytes(used(fixture.disk) + 300_000);
        long index = 0;
        while (fixture.store().health() == StoreHealth.OPEN) {
            index++;
            fixture.fill(log, index, index, 3_000);
        }
        assertEquals(StoreHealth.READ_ONLY, fixture.store().health());
        assertFalse(fixture.store().health().acceptsData());
        assertTrue(
                fixture.disk.usableBytes(StoreFixture.DIRECTORY) > RESERVE_BYTES / 4,
                "space remains for writes in flight");
        assertEquals(index, log.storedIndex());
        assertNull(fixture.store().failure());
        fixture.disk.limitBytes(Long.MAX_VALUE);
        awaitResume();
    }

    @Test
    void acceptedWritesUseReserveWhenDiskFills() throws IOException {
        for (int i = 1; i <= 15; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
            log.onCommitted(i);
        }
        fixture.disk.limitBytes(used(fixture.disk));
        fixture.runUntilIdle();
        assertNull(fixture.store().failure());
        assertEquals(15, fixture.listener.durableTicket);
        assertEquals(StoreHealth.READ_ONLY, fixture.store().health());
        assertFalse(fixture.disk.exists(RESERVE), "the reserve was released");
        assertEquals(15, log.storedIndex());
        fixture.disk.limitBytes(Long.MAX_VALUE);
        awaitResume();
        assertEquals(RESERVE_BYTES / 2, fixture.disk.content(RESERVE).length);
        fixture.fill(log, 16, 40, 3_000);
        assertEquals(40, log.storedIndex());
    }

    @Test
    void closesOnAFullDiskAndKeepsItsEntries() throws IOException {
        for (int i = 1; i <= 15; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
        }
        fixture.runUntilIdle();
        fixture.disk.limitByQuota(0);
        log.onCommitted(15);
        fixture.store().close();
        assertEquals(0, fixture.disk.openHandles());
        fixture.disk.limitByQuota(Long.MAX_VALUE);
        fixture.open();
        assertEquals(15, fixture.log(1).recovered().lastIndex());
    }

    /** No new file triggers the next checkpoint, because the journal has none left. */
    @Test
    void checkpointThatMetAFullDiskIsRepeated() {
        fixture.disk.limitByQuota(used(fixture.disk) - RESERVE_BYTES / 2);
        for (int i = 1; i <= 80; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
        }
        log.onCommitted(80);
        fixture.runUntilIdle();
        assertTrue(fixture.listener.durableTicket < 80, "the journal is full");
        fixture.disk.limitByQuota(Long.MAX_VALUE);
        awaitResume();
        assertEquals(80, fixture.listener.durableTicket);
    }

    /** Terms and votes must become durable even if the caller keeps submitting data. */
    @Test
    void votesStayDurableOnFullDisk() throws IOException {
        for (int i = 1; i <= 10; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
            log.onCommitted(i);
        }
        fixture.disk.limitBytes(used(fixture.disk));
        fixture.runUntilIdle();
        assertEquals(10, fixture.listener.durableTicket);
        fixture.disk.limitBytes(used(fixture.disk));
        int files = fixture.store().stats().journalFiles();
        for (int term = 1; term <= 600; term++) {
            fixture.writer().append(log, fixture.vote(term));
            fixture.step();
            fixture.step();
        }
        assertNull(fixture.store().failure());
        assertEquals(610, fixture.listener.durableTicket, "the journal has wrapped around several times");
        assertEquals(files, fixture.store().stats().journalFiles());
        fixture.disk.limitBytes(Long.MAX_VALUE);
        fixture.kill();
        fixture.runUntilIdle();
        var recovered = fixture.log(1).recovered();
        assertEquals(new HardState(600, StoreFixture.SELF), recovered.hardState());
        assertEquals(10, recovered.lastIndex());
    }

    /** A vote must wait neither for its own group's batch nor for another group's. */
    @Test
    void stalledBatchDoesNotBlockVotes() throws IOException {
        PartitionLog other = fixture.create(2);
        fixture.disk.limitBytes(used(fixture.disk));
        long index = 0;
        while (fixture.store().stats().journalWaits() == 0 && index < 2_000) {
            index++;
            fixture.writer().append(log, fixture.write(fixture.data(index, 6_000)));
            fixture.step();
        }
        assertNull(fixture.store().failure());
        assertEquals(index - 1, fixture.listener.durableTicket, "a batch is waiting for space");
        fixture.writer().append(other, fixture.vote(5));
        fixture.writer().append(log, fixture.vote(6));
        fixture.runUntilIdle();
        assertNull(fixture.store().failure());
        assertEquals(index + 2, fixture.listener.durableTicket);
    }

    @Test
    void startsOnFullDiskAfterRestartsHaveUsedUpTheSpares() throws IOException {
        var current = log;
        for (int term = 2; term <= 12; term++) {
            fixture.writer().append(current, fixture.vote(term));
            fixture.store().stepJournal();
            fixture.store().stepJournal();
            fixture.disk = fixture.disk.afterPowerCut(new PowerCut(4096, PowerCut.Style.NOTHING), fixture.random);
            if (term == 12) {
                fixture.disk.delete(RESERVE);
                // The first small file cannot hold the checkpoint, which needs another.
                fixture.disk.limitBytes(used(fixture.disk) + 30_000);
            }
            fixture.open();
            current = fixture.log(1);
        }
        assertEquals(12, fixture.log(1).recovered().hardState().term());

        fixture.writer().append(current, fixture.vote(13));
        fixture.runUntilIdle();
        assertNull(fixture.store().failure());
        fixture.disk = fixture.disk.afterPowerCut(new PowerCut(4096, PowerCut.Style.NOTHING), fixture.random);
        fixture.open();
        assertEquals(13, fixture.log(1).recovered().hardState().term());
    }

    private void cutPowerBeforeSegmentsAreSynced() throws IOException {
        for (int i = 1; i <= 15; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
            fixture.store().stepJournal();
            log.onCommitted(i);
        }
        fixture.writer().append(log, fixture.vote(9));
        // Writes a commit hint, without which the replay would keep the entries in memory.
        fixture.store().close();
        fixture.disk = fixture.disk.afterPowerCut(new PowerCut(4096, PowerCut.Style.NOTHING), fixture.random);
    }

    @Test
    void startWithoutSpaceForTheReplayNamesARemedyThatWorks() throws IOException {
        cutPowerBeforeSegmentsAreSynced();
        fixture.disk.limitByQuota(0);
        String error =
                String.valueOf(assertThrows(IOException.class, fixture::open).getMessage());
        assertTrue(error.contains("free space outside the data directory"), error);
        fixture.disk.limitByQuota(Long.MAX_VALUE);
        fixture.open();
        assertEquals(15, fixture.log(1).recovered().lastIndex());
    }

    @Test
    void startsOnFullDiskUsingReserve() throws IOException {
        cutPowerBeforeSegmentsAreSynced();
        // Another process has taken the space of the lost data.
        fixture.disk.delete(RESERVE);
        try (FileHandle reserve = fixture.disk.create(RESERVE)) {
            reserve.write(ByteBuffer.allocate(RESERVE_BYTES / 2), 0);
        }
        fixture.disk.limitBytes(used(fixture.disk));
        fixture.open();
        var recovered = fixture.log(1).recovered();
        assertEquals(9, recovered.hardState().term());
        assertEquals(15, recovered.lastIndex());
        fixture.runUntilIdle();
        assertEquals(StoreHealth.READ_ONLY, fixture.store().health());
        assertNull(fixture.store().failure());
        fixture.disk.limitBytes(Long.MAX_VALUE);
        awaitResume();
    }

    @Test
    void restoresReserveBeforeSpareFiles() throws IOException {
        fixture.disk.limitBytes(used(fixture.disk));
        fixture.fill(log, 1, 30, 3_000);
        assertEquals(StoreHealth.READ_ONLY, fixture.store().health());
        for (Path path : fixture.disk.contents().keySet()) {
            assertFalse(path.toString().endsWith(".unfinished"), path + " wastes space");
        }
        fixture.disk.limitBytes(used(fixture.disk) + 3 * RESERVE_BYTES / 2 + (64 << 10));
        awaitResume();
        assertTrue(fixture.disk.exists(RESERVE));
    }

    /** One partition's files cannot grow; the journal must still be recycled for the others. */
    @Test
    void blockedGroupDoesNotPreventCheckpoints() throws IOException {
        PartitionLog blocked = fixture.create(2);
        fixture.runUntilIdle();
        fixture.disk.denyGrowth(StoreFixture.topic(2));
        fixture.writer().append(blocked, fixture.write(fixture.data(1, 3_000)));
        blocked.onCommitted(1);
        fixture.step();
        long checkpoints = fixture.store().stats().checkpoints();
        for (int term = 2; term <= 1_200; term++) {
            fixture.writer().append(log, fixture.vote(term));
            fixture.step();
            fixture.step();
        }
        assertNull(fixture.store().failure());
        assertTrue(
                fixture.store().stats().checkpoints() > checkpoints + 5,
                fixture.store().stats() + " after " + checkpoints);
        assertEquals(1_200, fixture.listener.durableTicket);
        assertTrue(
                fixture.store().stats().journalFiles() <= 4,
                "" + fixture.store().stats());
        assertEquals(0, blocked.storedIndex());
        fixture.disk.denyGrowth(null);
        fixture.runUntilIdle();
        assertEquals(1, blocked.storedIndex());
        fixture.kill();
        assertEquals(1, fixture.log(2).recovered().lastIndex());
    }

    @Test
    void failedRenameDoesNotLeakJournalFiles() throws IOException {
        int files = fixture.store().stats().journalFiles();
        fixture.disk.fail(
                "No space left on device",
                3,
                attempt -> attempt.operation() == DiskOperation.RENAME
                        && attempt.path().toString().endsWith(".journal"));
        for (int term = 1; term <= 600; term++) {
            fixture.writer().append(log, fixture.vote(term));
            fixture.step();
        }
        fixture.runUntilIdle();
        assertNull(fixture.store().failure());
        assertEquals(600, fixture.listener.durableTicket);
        assertEquals(files, fixture.store().stats().journalFiles());
        long onDisk =
                fixture.disk.list(StoreFixture.DIRECTORY.resolve("journal")).size();
        assertEquals(files, onDisk);
    }

    /** Under a quota, the file system reports free space that cannot be used. */
    @Test
    void staysReadOnlyUntilQuotaAllowsWrites() throws IOException {
        fixture.disk.limitByQuota(used(fixture.disk));
        for (int i = 1; i <= 15; i++) {
            fixture.writer().append(log, fixture.write(fixture.data(i, 3_000)));
            log.onCommitted(i);
        }
        fixture.runUntilIdle();
        assertEquals(15, log.storedIndex(), "the reserve was released");
        assertEquals(StoreHealth.READ_ONLY, fixture.store().health());
        for (int i = 0; i < 1_000; i++) {
            fixture.step();
            assertEquals(StoreHealth.READ_ONLY, fixture.store().health(), "step " + i);
        }
        fixture.disk.limitByQuota(used(fixture.disk) + RESERVE_BYTES / 2 + 4096);
        for (int i = 0; i < 1_000; i++) {
            fixture.step();
            assertEquals(StoreHealth.READ_ONLY, fixture.store().health(), "space for the reserve only, step " + i);
        }
        fixture.disk.limitByQuota(used(fixture.disk) + 3 * RESERVE_BYTES);
        awaitResume();
        assertNull(fixture.store().failure());
    }

    @Test
    void fsyncFailureOnFullDiskIsFatal() {
        fixture.disk.fail(
                "No space left on device",
                1,
                attempt -> attempt.operation() == DiskOperation.FORCE
                        && attempt.path().toString().endsWith(".log"));
        long index = 0;
        while (fixture.store().failure() == null && index < 500) {
            index++;
            fixture.fill(log, index, index, 3_000);
        }
        String failure = String.valueOf(fixture.store().failure());
        assertTrue(failure.contains("cannot be synced"), failure);
        assertEquals(StoreHealth.FAILED, fixture.store().health());
    }
}
