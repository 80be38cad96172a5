package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ForwardingFileIo;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Empty and idle groups take no files, file descriptors or fsyncs, and an unused journal stays small. */
class IdleFootprintTest {
    private static final Path TOPICS = StoreFixture.DIRECTORY.resolve("topics");

    @Test
    void aGroupWithOnlyNoOpsHasNoFilesAndSurvivesCheckpointsAndAPowerCut() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        elect(fixture, fixture.create(1), 1);
        fixture.fill(fixture.create(2), 1, 200, 2_000);
        assertTrue(fixture.store().stats().checkpoints() > 2);

        cutPower(fixture);

        assertEquals(List.of("t-2"), fixture.disk.list(TOPICS));
        PartitionLog log = fixture.log(1);
        assertEquals(1, log.recovered().lastIndex());
        fixture.writer().append(log, fixture.write(fixture.data(2, 1, 0, 100)));
        log.onCommitted(2);
        fixture.runUntilIdle();
        assertEquals(2, log.read(1, 1 << 20).size());
    }

    @Test
    void manyElectionsMoveTheirNoOpsToASegment() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog log = fixture.create(1);
        for (int term = 1; term <= 9; term++) {
            assertFalse(fixture.disk.exists(StoreFixture.topic(1)));
            elect(fixture, log, term);
        }

        assertEquals(9, log.storedIndex());
        assertEquals(0, fixture.store().stats().memoryBytes());
    }

    @Test
    void aDirectoryCreatedAfterACheckpointIsDurableBeforeTheNextOne() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog late = fixture.create(1);
        PartitionLog busy = fixture.create(2);
        fixture.fill(busy, 1, 200, 2_000);
        fixture.fill(late, 1, 1, 100);
        fixture.fill(busy, 201, 400, 2_000);

        cutPower(fixture);

        assertEquals(1, fixture.log(1).read(1, 1 << 20).size());
    }

    @Test
    void aLostJournalIsDetectedAlthoughAllGroupsAreEmpty() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        elect(fixture, fixture.create(1), 1);
        fixture.disk =
                fixture.disk.afterPowerCut(new PowerCut(PowerCut.PAGE_BYTES, PowerCut.Style.NOTHING), fixture.random);
        Path journal = StoreFixture.DIRECTORY.resolve("journal");
        for (String name : fixture.disk.list(journal)) {
            fixture.disk.delete(journal.resolve(name));
        }

        IOException rejected = assertThrows(IOException.class, fixture::open);

        assertTrue(String.valueOf(rejected.getMessage()).contains("holds no journal"), rejected::toString);
    }

    @Test
    void moreWrittenGroupsThanFileDescriptorsAreStoredAndRecovered() throws IOException {
        int limit = 300;
        int groups = 2 * limit;
        CrashFs disk = new CrashFs(1);

        AtomicLong mostOpen = new AtomicLong();
        LogStoreSettings settings = Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 4 << 20)
                .with(LogStoreSettings::journalFiles, 3)
                .with(
                        LogStoreSettings::segments,
                        Copy.of(SegmentSettings.DEFAULT)
                                .with(SegmentSettings::segmentBytes, 16 << 10)
                                .with(SegmentSettings::indexIntervalBytes, 512)
                                .with(SegmentSettings::maxOpenFiles, 8)
                                .with(SegmentSettings::indexCacheBytes, 0)
                                .with(SegmentSettings::indexFlushBytes, 1 << 20)
                                .build())
                .with(LogStoreSettings::queueBytes, 4 << 20)
                .with(LogStoreSettings::memoryBytes, 4 << 20)
                .with(LogStoreSettings::reserveBytes, 0)
                .build();
        StoreFixture fixture = new StoreFixture(settings, disk, io -> new ForwardingFileIo(io) {
            @Override
            protected FileHandle wrap(Path path, FileHandle handle) {
                mostOpen.accumulateAndGet(((CrashFs) io).openHandles(), Math::max);
                return handle;
            }

            @Override
            public long maxOpenFiles() {
                return limit;
            }
        });
        List<PartitionLog> logs = new ArrayList<>();
        for (int group = 1; group <= groups; group++) {
            logs.add(fixture.create(group));
        }
        for (PartitionLog log : logs) {
            fixture.writer().append(log, fixture.write(fixture.data(1, 100)));
            log.onCommitted(1);
        }
        fixture.runUntilIdle();
        fixture.store().close();

        cutPower(fixture);

        for (int group = 1; group <= groups; group++) {
            assertEquals(1, fixture.log(group).read(1, 1 << 20).size());
        }
        assertTrue(mostOpen.get() > limit / 2 && mostOpen.get() < limit, () -> mostOpen + " files were open");
    }

    @Test
    void checkpointsAfterARestartSyncNothingForIdleGroups() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        for (int group = 2; group <= 20; group++) {
            fixture.fill(fixture.create(group), 1, 1, 100);
        }
        fixture.fill(fixture.create(1), 1, 200, 2_000);
        fixture.kill();
        fixture.disk.fail(
                "an idle group was synced",
                Integer.MAX_VALUE,
                attempt -> (attempt.operation() == DiskOperation.FORCE
                                || attempt.operation() == DiskOperation.SYNC_DIRECTORY)
                        && attempt.path().startsWith(TOPICS)
                        && !attempt.path().equals(TOPICS)
                        && !attempt.path().startsWith(StoreFixture.topic(1)));
        PartitionLog busy = fixture.log(1);
        busy.recovered();

        fixture.fill(busy, 201, 400, 2_000);

        assertEquals(StoreHealth.OPEN, fixture.store().health(), fixture.store()::failure);
        assertTrue(fixture.store().stats().checkpoints() > 2);
    }

    @Test
    void aJournalThatIsNotPreallocatedGrowsWithTheWrittenBytes() throws IOException {
        StoreFixture fixture = new StoreFixture(growing());
        PartitionLog log = fixture.create(1);
        fixture.fill(log, 1, 3, 100);
        assertEquals(1, fixture.store().stats().journalFiles());
        for (int i = 0; i < 5; i++) {
            fixture.kill();
            fixture.runUntilIdle();
        }
        assertEquals(2, fixture.store().stats().journalFiles());
        log = fixture.log(1);
        log.recovered();

        fixture.fill(log, 4, 300, 10_000);

        assertEquals(8, fixture.store().stats().journalFiles());
        assertEquals(0, fixture.store().stats().journalWaits());
        cutPower(fixture);
        assertEquals(300, fixture.log(1).recovered().lastIndex());
    }

    @Test
    void aGrowingJournalAcceptsTheLargestBatchAtAnyFill() throws IOException {
        for (int frames = 0; frames < 40; frames++) {
            StoreFixture fixture = new StoreFixture(growing());
            PartitionLog log = fixture.create(1);
            fixture.fill(log, 1, frames, 100);

            fixture.fill(log, frames + 1, frames + 1, growing().journalFileBytes() / 2);

            assertEquals(frames + 1, log.storedIndex());
        }
    }

    @Test
    void topicSizesFollowWritesAndDrops() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        PartitionLog one = fixture.create(1);
        PartitionLog two = fixture.create(2);
        assertEquals(Map.of("t", 0L), fixture.store().bytesByTopic());
        fixture.fill(one, 1, 30, 1_000);
        fixture.fill(two, 1, 1, 100);
        long twoBytes = ((ReplicaLog) two).sizeBytes();
        assertEquals(
                Map.of("t", ((ReplicaLog) one).sizeBytes() + twoBytes),
                fixture.store().bytesByTopic());

        fixture.store().drop(one.descriptor().group());
        assertEquals(Map.of("t", twoBytes), fixture.store().bytesByTopic());
        fixture.store().drop(two.descriptor().group());
        assertEquals(Map.of(), fixture.store().bytesByTopic());
    }

    private static LogStoreSettings growing() {
        return Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, 256 << 10)
                .with(LogStoreSettings::journalFiles, 8)
                .with(LogStoreSettings::segments, new SegmentSettings(1 << 20, 512))
                .with(LogStoreSettings::queueBytes, 4 << 20)
                .with(LogStoreSettings::memoryBytes, 1 << 20)
                .with(LogStoreSettings::reserveBytes, 0)
                .build()
                .withPreallocatedJournal(false);
    }

    private static void elect(StoreFixture fixture, PartitionLog log, int term) {
        fixture.writer().append(log, fixture.vote(term));
        fixture.writer().append(log, fixture.write(TestEntries.noop(term, term, 0)));
        log.onCommitted(term);
        fixture.runUntilIdle();
    }

    private static void cutPower(StoreFixture fixture) throws IOException {
        fixture.disk =
                fixture.disk.afterPowerCut(new PowerCut(PowerCut.PAGE_BYTES, PowerCut.Style.NOTHING), fixture.random);
        fixture.open();
    }
}
