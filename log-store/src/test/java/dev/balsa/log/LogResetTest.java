package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.segment.ControlState;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests resetting a log to a snapshot, as InstallSnapshot does. */
class LogResetTest {
    private final StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
    private final PartitionLog log = fixture.create(1);

    LogResetTest() throws IOException {}

    private void reset() {
        var first = List.of(fixture.data(101, 3, 500, 200), fixture.data(102, 3, 501, 200));
        fixture.writer().append(log, LogResetProbe.reset(0, first));
    }

    @Test
    void resetKeepsHardStateAndContinuesAfterSnapshot() throws IOException {
        fixture.fill(log, 1, 10, 3_000);
        fixture.writer().append(log, fixture.vote(7));
        reset();
        log.onCommitted(102);
        fixture.runUntilIdle();
        assertEquals(102, log.storedIndex());
        assertEquals(502, log.storedOffset());
        assertEquals(500, log.startOffset());
        assertEquals(101, log.read(101, 1).getFirst().index());
        assertThrows(IOException.class, () -> log.read(5, 1));
        assertThrows(IOException.class, () -> log.readFromOffset(3, 1));
        assertEquals(
                List.of("00000000000000000500.idx", "00000000000000000500.log", "manifest", "meta"),
                fixture.disk.list(StoreFixture.topic(1)));
        fixture.kill();
        var recovered = fixture.log(1).recovered();
        assertEquals(new HardState(7, StoreFixture.SELF), recovered.hardState());
        assertEquals(LogResetProbe.PREFIX.previous(), recovered.baseId());
        assertEquals(102, recovered.lastIndex());
    }

    @Test
    void resetIsAtomicUnderCrashes() throws IOException {
        LogResetProbe cut = new LogResetProbe();
        for (long seed = 1; seed <= 120; seed++) {
            try {
                cut.run(seed);
            } catch (AssertionError | IOException | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
        assertTrue(cut.foundOld > 15 && cut.foundNew > 40, cut.foundOld + " old, " + cut.foundNew + " new");
    }

    @Test
    void rejectsSnapshotBelowCommitIndex() {
        fixture.writer().append(log, fixture.write(fixture.data(1, 10)));
        fixture.step();
        log.onCommitted(1);
        Persist truncating = LogResetProbe.reset(1, List.of());
        assertThrows(IllegalArgumentException.class, () -> fixture.writer().append(log, truncating));
        SnapshotMetadata beginning = SnapshotMetadata.initial(Configuration.EMPTY);
        var early = new Persist(1_000, beginning, 0, null, List.of(), List.of());
        assertThrows(IllegalArgumentException.class, () -> fixture.writer().append(log, early));
    }

    @Test
    void snapshotPreservesAppendTime() throws IOException {
        reset();
        log.onCommitted(100);
        fixture.runUntilIdle();
        assertEquals(1_100, AppendState.after(log.snapshotMetadata()).appendTimeMs());
        fixture.kill();
        SnapshotMetadata base = fixture.log(1).recovered().base();
        assertEquals(1_100, AppendState.after(base).appendTimeMs());
    }

    /** The snapshot covers no record, so its segment has the same name as that of a log starting at index 1. */
    @Test
    void lostHeaderAtOffsetZeroDoesNotImplyIndexOne() throws IOException {
        LogPrefix prefix = new LogPrefix(new EntryId(7, 2), 0, 5, 0, Configuration.EMPTY, ControlState.NONE);
        fixture.writer()
                .append(
                        log,
                        new Persist(
                                50,
                                prefix.toSnapshotMetadata(Configuration.EMPTY),
                                0,
                                null,
                                List.of(fixture.data(8, 2, 0, 300)),
                                List.of()));
        log.onCommitted(8);
        fixture.runUntilIdle();
        Path segment = StoreFixture.topic(1).resolve("00000000000000000000.log");
        fixture.disk.corrupt(segment, 0, new byte[60]);
        CrashFs withoutIndex = fixture.disk.afterKill();
        fixture.kill();
        assertEquals(new EntryId(7, 2), fixture.log(1).recovered().baseId());
        fixture.runUntilIdle();
        assertEquals(8, fixture.log(1).read(8, 1_000).getFirst().index());

        withoutIndex.delete(StoreFixture.topic(1).resolve("00000000000000000000.idx"));
        IOException rejected = assertThrows(
                IOException.class,
                () -> JournaledLogStore.openManual(withoutIndex, StoreFixture.DIRECTORY, StoreFixture.SMALL, () -> 0));
        assertTrue(String.valueOf(rejected.getMessage()).contains("cannot be reconstructed"), rejected.toString());
    }

    @Test
    void prefixEncodingRoundTrips() {
        LogPrefix prefix = LogResetProbe.PREFIX;
        assertEquals(prefix, LogPrefix.decode(ByteBuffer.wrap(prefix.encode())));
        byte[] bytes = prefix.encode();
        for (int length = 0; length < bytes.length; length++) {
            ByteBuffer cut = ByteBuffer.wrap(bytes, 0, length).slice();
            assertThrows(IllegalArgumentException.class, () -> LogPrefix.decode(cut));
        }
    }

    @Test
    void recoversResetBeforeAndAfterFirstCheckpoint() throws IOException {
        fixture.fill(log, 1, 10, 3_000);
        reset();
        fixture.store().stepJournal();
        CrashFs justDurable = fixture.disk.afterPowerCut(new SplittableRandom(3));
        fixture.runUntilIdle();
        CrashFs later = fixture.disk.afterPowerCut(new SplittableRandom(4));
        for (CrashFs disk : List.of(justDurable, later)) {
            JournaledLogStore store =
                    JournaledLogStore.openManual(disk, StoreFixture.DIRECTORY, StoreFixture.SMALL, () -> 0);
            PartitionLog found = (PartitionLog) store.groups().getFirst();
            assertEquals(102, found.recovered().lastIndex());
            assertEquals(100, found.storedIndex());
            store.close();
        }
    }
}
