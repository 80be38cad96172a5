package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.TestEntries;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests segment deletion and rolling driven by committed LOG_START and ROLL entries. */
class LogStartTest {
    private static final Path MANIFEST = StoreFixture.topic(1).resolve("manifest");

    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
    private PartitionLog log = fixture.create(1);
    private long lastIndex;
    private long nextOffset;

    LogStartTest() throws IOException {}

    private void append(Entry entry) {
        lastIndex++;
        nextOffset = EntryFrame.nextOffset(entry);
        fixture.writer().append(log, fixture.write(entry));
        log.onCommitted(lastIndex);
    }

    private void data(int bytes) {
        append(fixture.data(lastIndex + 1, 1, nextOffset, bytes));
    }

    private void control(EntryKind kind, byte[] payload) {
        append(EntryFrame.control(kind, lastIndex + 1, 1, nextOffset, 5_000, payload));
    }

    private List<String> logs() {
        return fixture.disk.list(StoreFixture.topic(1)).stream()
                .filter(name -> name.endsWith(".log"))
                .toList();
    }

    private void records(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            data(bytes);
            fixture.step();
        }
        fixture.runUntilIdle();
    }

    private void shares(int count) {
        for (int i = 0; i < count; i++) {
            control(EntryKind.progress(64), new byte[1_000 - EntryFrame.HEADER_BYTES]);
            fixture.step();
        }
        fixture.runUntilIdle();
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing", "manifest", "manifest|.*idx"})
    void shareEntriesFillSegmentsOfTheirOwn(String lostFiles) throws IOException {
        records(2, 3_000);
        shares(100);
        records(6, 3_000);
        shares(200);
        List<SegmentExtent> extents = log.segmentExtents();
        extents.forEach(extent -> assertTrue(extent.sizeBytes() <= log.segmentBytes(), extent::toString));
        assertEquals(
                300_000,
                extents.stream().mapToLong(SegmentExtent::progressBytes).sum());

        for (String name : fixture.disk.list(StoreFixture.topic(1))) {
            if (name.matches(lostFiles)) {
                fixture.disk.delete(StoreFixture.topic(1).resolve(name));
            }
        }
        fixture.kill();
        log = fixture.log(1);
        assertEquals(lastIndex, log.recovered().lastIndex());
        log.onCommitted(lastIndex);
        fixture.runUntilIdle();
        assertEquals(List.of(), log.corruption());
        assertEquals(extents, log.segmentExtents());
        assertEquals(
                103, TestEntries.copies(log.readFromOffset(2, 1)).getFirst().index());
        assertEquals(50, log.read(50, 1).getFirst().index());

        // As after compaction or tiering: no further entry is needed to delete them.
        log.releaseBefore(nextOffset);
        shares(100);
        assertEquals(1, logs().size());
    }

    @Test
    void aReadOfRecordsEndsInARunOfShareEntries() throws IOException {
        control(ControlKinds.ROLL, ControlPayload.roll(1 << 20));
        records(1, 100);
        shares(200);
        records(1, 100);

        assertEquals(17, TestEntries.copies(log.readFromOffset(0, 1 << 20)).size());
        assertEquals(1, TestEntries.copies(log.readFromOffset(1, 1 << 20)).size());
        assertEquals(lastIndex, log.read(1, 1 << 20).size());
    }

    @Test
    void deletesWholeSegmentsBelowLogStart() throws IOException {
        records(30, 3_000);
        assertEquals(6, logs().size());
        control(ControlKinds.LOG_START, ControlPayload.logStart(12));
        fixture.runUntilIdle();
        assertEquals(12, log.startOffset());
        assertEquals(log.snapshotMetadata(), fixture.listener.starts.get(log));
        assertEquals(10, AppendState.after(log.snapshotMetadata()).nextOffset(), "whole segments only");
        assertEquals(
                List.of(
                        "00000000000000000010.log",
                        "00000000000000000015.log",
                        "00000000000000000020.log",
                        "00000000000000000025.log"),
                logs());
        assertEquals(
                12,
                EntryFrame.baseOffset(
                        TestEntries.copies(log.readFromOffset(12, 1)).getFirst()));
        assertThrows(IOException.class, () -> log.readFromOffset(9, 1));
        fixture.kill();
        log = fixture.log(1);
        assertEquals(10, log.recovered().baseId().index());
        log.onCommitted(lastIndex);
        fixture.runUntilIdle();
        assertEquals(12, log.startOffset(), "the log start is in the log");
        assertEquals(List.of(), fixture.store().recoveryReport().segmentCorruption());
        control(ControlKinds.LOG_START, ControlPayload.logStart(3));
        fixture.runUntilIdle();
        assertEquals(12, log.startOffset(), "the log start never decreases");
    }

    @Test
    void releaseDeletesWithoutAnEntryButNeverLaterRecords() throws IOException {
        records(30, 3_000);
        log.releaseBefore(1_000);
        fixture.runUntilIdle();
        assertEquals(25, log.startOffset());

        // After a forced recovery, new records get offsets that the lost replicas had deleted.
        records(30, 3_000);
        assertEquals(30, log.startOffset());
        fixture.kill();
        assertEquals(30, fixture.log(1).startOffset());
        assertEquals(List.of(), fixture.store().recoveryReport().segmentCorruption());
    }

    @Test
    void retainedSegmentsSurviveUntilReleased() {
        records(30, 3_000);
        log.retainFrom(8);
        control(ControlKinds.LOG_START, ControlPayload.logStart(20));
        fixture.runUntilIdle();
        assertEquals(5, log.snapshotMetadata().id().index());
        assertEquals(20, log.startOffset());
        log.retainFrom(Long.MAX_VALUE);
        fixture.runUntilIdle();
        assertEquals(20, log.snapshotMetadata().id().index());
    }

    /** A record should be cached only on the replica that serves it. */
    @Test
    void replicaWithoutReadersDropsPageCache() {
        records(30, 3_000);
        assertEquals(0, fixture.disk.count(DiskOperation.UNCACHE));
        log.setServesReaders(false);
        records(30, 3_000);
        long dropped = fixture.disk.count(DiskOperation.UNCACHE);
        assertTrue(dropped > 0);
        log.setServesReaders(true);
        records(30, 3_000);
        assertEquals(dropped, fixture.disk.count(DiskOperation.UNCACHE));
    }

    /** The entries to retain are known only after the derived state has been recovered. */
    @Test
    void deletesNothingBeforeGroupStarts() throws IOException {
        records(30, 3_000);
        log.retainFrom(8);
        control(ControlKinds.LOG_START, ControlPayload.logStart(20));
        fixture.runUntilIdle();
        fixture.store().close();
        fixture.open();
        log = fixture.log(1);
        // Another group fills the journal, so this one is checkpointed although it is not running.
        fixture.fill(fixture.create(2), 1, 200, 3_000);
        assertEquals(5, log.snapshotMetadata().id().index());
        log.retainFrom(13);
        log.recovered();
        log.onCommitted(lastIndex);
        fixture.runUntilIdle();
        assertEquals(10, log.snapshotMetadata().id().index());
        assertEquals(2 * 16_000, log.bytesPendingDeletion(), 4_000);
    }

    @Test
    void replicasRollAtTheSameEntriesAfterAChangeOfSize() throws IOException {
        StoreFixture other = new StoreFixture(Copy.of(LogStoreSettings.DEFAULT)
                .with(LogStoreSettings::journalFileBytes, StoreFixture.JOURNAL_FILE_BYTES)
                .with(LogStoreSettings::segments, new SegmentSettings(30_000, 2_000))
                .with(LogStoreSettings::queueBytes, 4L << 20)
                .with(LogStoreSettings::memoryBytes, 64 << 10)
                .with(LogStoreSettings::reserveBytes, 0)
                .build());
        PartitionLog copy = other.create(1);
        control(ControlKinds.ROLL, ControlPayload.roll(9_000));
        records(10, 3_000);
        control(ControlKinds.ROLL, ControlPayload.roll());
        control(ControlKinds.ROLL, ControlPayload.roll(20_000));
        records(10, 3_000);
        for (long index = 1; index <= lastIndex; index++) {
            other.writer().append(copy, other.write(log.read(index, 1).getFirst()));
        }
        copy.onCommitted(lastIndex);
        other.runUntilIdle();
        List<String> logs = logs();
        assertTrue(logs.size() > 5, logs.toString());
        for (String name : logs) {
            assertArrayEquals(
                    fixture.disk.content(StoreFixture.topic(1).resolve(name)),
                    other.disk.content(StoreFixture.topic(1).resolve(name)),
                    name);
        }
    }

    @Test
    void interruptedDeletionIsNotCorruption() throws IOException {
        records(30, 3_000);
        control(ControlKinds.LOG_START, ControlPayload.logStart(20));
        var before = fixture.disk.contents();
        fixture.runUntilIdle();
        // As after a crash that brought some files back, and then lost the manifest.
        for (boolean manifest : new boolean[] {true, false}) {
            fixture.disk = fixture.disk.afterKill();
            for (String back : List.of("00000000000000000000.log", "00000000000000000010.log")) {
                Path path = StoreFixture.topic(1).resolve(back);
                try (var file = fixture.disk.create(path)) {
                    file.write(ByteBuffer.wrap(before.get(path)), 0);
                }
            }
            if (!manifest) {
                fixture.disk.delete(MANIFEST);
            }
            fixture.open();
            assertEquals(List.of(), fixture.store().recoveryReport().segmentCorruption());
            log = fixture.log(1);
            log.recovered();
            fixture.runUntilIdle();
            data(10);
            fixture.runUntilIdle();
            assertEquals(20, AppendState.after(log.snapshotMetadata()).nextOffset());
            assertEquals(2, logs().size(), logs()::toString);
        }
    }

    /**
     * Kills the process between the manifest's rename and the directory fsync, then cuts the power after recovery has
     * deleted segments.
     */
    @Test
    void syncsManifestBeforeDeletingSegments() throws IOException {
        records(30, 3_000);
        control(ControlKinds.LOG_START, ControlPayload.logStart(20));
        List<CrashFs> killed = new ArrayList<>();
        AtomicBoolean deletes = new AtomicBoolean();
        fixture.disk.fail("never", 1, attempt -> {
            if (attempt.operation() == DiskOperation.DELETE && attempt.path().startsWith(StoreFixture.topic(1))) {
                deletes.set(true);
            } else if (!deletes.get() && attempt.operation() == DiskOperation.SYNC_DIRECTORY) {
                killed.add(fixture.disk.afterKill());
            }
            return false;
        });
        fixture.runUntilIdle();
        assertTrue(deletes.get());
        fixture.disk = killed.getLast();
        fixture.open();
        assertEquals(2, logs().size(), "recovery follows the new manifest");
        CrashFs started = fixture.disk;
        for (int cut = 0; cut < 200; cut++) {
            fixture.disk = started.afterPowerCut(fixture.random);
            fixture.open();
            assertEquals(List.of(), fixture.store().recoveryReport().segmentCorruption(), "cut " + cut);
        }
    }

    /** Rolls a thousand segments and keeps ten. */
    @Test
    void rollsLeakNoDescriptorsOrNativeMemory() throws IOException {
        control(ControlKinds.ROLL, ControlPayload.roll(1 << 20));
        long nativeBytes = 0;
        long handles = 0;
        int rolls = 0;
        for (long now = 1_000; rolls < 1_000; now += 500) {
            append(TestEntries.data(lastIndex + 1, 1, nextOffset, 1, now, 40, fixture.random));
            if (now % 1_000 == 0) {
                rolls++;
                append(EntryFrame.control(ControlKinds.ROLL, lastIndex + 1, 1, nextOffset, now, ControlPayload.roll()));
            }
            List<SegmentExtent> extents = log.retentionExtents();
            if (extents.size() > 10) {
                byte[] start =
                        ControlPayload.logStart(extents.get(extents.size() - 10).baseOffset());
                append(EntryFrame.control(ControlKinds.LOG_START, lastIndex + 1, 1, nextOffset, now, start));
            }
            fixture.step();
            fixture.step();
            fixture.step();
            if (rolls == 100) {
                nativeBytes = directBytes();
                handles = fixture.disk.openHandles();
            }
        }
        fixture.runUntilIdle();
        assertTrue(logs().size() <= 14, logs()::toString);
        assertTrue(fixture.disk.list(StoreFixture.topic(1)).size() <= 30, "files");
        assertEquals(handles, fixture.disk.openHandles(), 13, "descriptors");
        assertTrue(directBytes() - nativeBytes < 2 << 20, nativeBytes + " bytes, then " + directBytes());
        assertEquals(4, fixture.store().stats().journalFiles());
        fixture.store().close();
        assertEquals(0, fixture.disk.openHandles());
    }

    private static long directBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }
}
