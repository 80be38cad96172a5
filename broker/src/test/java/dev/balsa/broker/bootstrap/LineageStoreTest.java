package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.io.FileHandle;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.NodeState;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LineageStoreTest {
    private static final Path DATA = Path.of("/data");

    private long starts;
    private long position;

    private static CrashFs disk() throws IOException {
        CrashFs disk = new CrashFs(1);
        disk.createDirectories(DATA);
        disk.syncDirectory(Path.of("/"));
        return disk;
    }

    private LineageStore start(CrashFs disk) throws IOException {
        starts++;
        return LineageStore.open(
                disk,
                DATA,
                NodeState.getDefaultInstance(),
                DirectoryStart.newBuilder()
                        .setId(starts)
                        .setTimeMs(starts)
                        .addPositions(position)
                        .build(),
                () -> List.of(position));
    }

    @Test
    void hotCopyThatLacksOneFrameStaysForkedHoweverFarItAdvances() throws IOException {
        CrashFs disk = disk();
        LineageStore original = start(disk);
        position = 10;
        DirectoryLineage remembered = original.own();
        position = 9;
        assertEquals(new LineageRelation.Behind(), LineageRelation.of(remembered, original.own()));
        start(disk);
        position = 100;
        assertEquals(
                new LineageRelation.Forked(Set.of(), 0, false, true),
                LineageRelation.of(remembered, start(disk).own()));
    }

    @Test
    void addedJournalIsNoRollbackButEachJournalMustReachItsPosition() {
        assertTrue(LineageRelation.reaches(List.of(7L, 0L), List.of(7L)));
        assertFalse(LineageRelation.reaches(List.of(9L), List.of(7L, 1L)));
        assertFalse(LineageRelation.reaches(List.of(100L, 4L), List.of(7L, 5L)));
    }

    @Test
    void lineageOlderThanTheRetainedStartsIsNoRollback() throws IOException {
        CrashFs disk = disk();
        DirectoryLineage remembered = start(disk).own();
        for (int i = 0; i < 70; i++) {
            assertEquals(
                    new LineageRelation.Continues(),
                    LineageRelation.of(remembered, start(disk).own()));
        }
    }

    @Test
    void powerCutDuringAStartIsNoRollback() throws IOException {
        for (int seed = 0; seed < 60; seed++) {
            CrashFs disk = disk();
            DirectoryLineage remembered = start(disk).own();
            disk.cutAtOperation(disk.operations() + 1 + seed % 6);
            assertThrows(PowerCutException.class, () -> {
                start(disk);
                start(disk);
            });
            DirectoryLineage after =
                    start(disk.afterPowerCut(new SplittableRandom(seed))).own();
            assertEquals(new LineageRelation.Continues(), LineageRelation.of(remembered, after), "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, LineageFile.SLOT_BYTES})
    void oneCorruptSlotIsNoRollback(int slot) throws IOException {
        CrashFs disk = disk();
        DirectoryLineage remembered = start(disk).own();
        try (FileHandle file = disk.open(DATA.resolve(LineageFile.NAME))) {
            file.write(ByteBuffer.allocate(8), slot + 20L);
        }
        assertEquals(
                new LineageRelation.Continues(),
                LineageRelation.of(remembered, start(disk).own()));
    }
}
