package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.io.FileHandle;
import dev.balsa.proto.internal.v1.DirectoryHistory;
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

class HistoryStoreTest {
    private static final Path DATA = Path.of("/data");

    private long starts;
    private long position;

    private static CrashFs disk() throws IOException {
        CrashFs disk = new CrashFs(1);
        disk.createDirectories(DATA);
        disk.syncDirectory(Path.of("/"));
        return disk;
    }

    private HistoryStore start(CrashFs disk) throws IOException {
        starts++;
        return HistoryStore.open(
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
        HistoryStore original = start(disk);
        position = 10;
        DirectoryHistory remembered = original.own();
        position = 9;
        assertEquals(new Lineage.Behind(), Lineage.of(remembered, original.own()));
        start(disk);
        position = 100;
        assertEquals(
                new Lineage.Forked(Set.of(), true),
                Lineage.of(remembered, start(disk).own()));
    }

    @Test
    void historyOlderThanTheRetainedStartsIsNoRollback() throws IOException {
        CrashFs disk = disk();
        DirectoryHistory remembered = start(disk).own();
        for (int i = 0; i < 70; i++) {
            assertEquals(
                    new Lineage.Continues(), Lineage.of(remembered, start(disk).own()));
        }
    }

    @Test
    void powerCutDuringAStartIsNoRollback() throws IOException {
        for (int seed = 0; seed < 60; seed++) {
            CrashFs disk = disk();
            DirectoryHistory remembered = start(disk).own();
            disk.cutAtOperation(disk.operations() + 1 + seed % 6);
            assertThrows(PowerCutException.class, () -> {
                start(disk);
                start(disk);
            });
            DirectoryHistory after =
                    start(disk.afterPowerCut(new SplittableRandom(seed))).own();
            assertEquals(new Lineage.Continues(), Lineage.of(remembered, after), "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, HistoryFile.SLOT_BYTES})
    void oneCorruptSlotIsNoRollback(int slot) throws IOException {
        CrashFs disk = disk();
        DirectoryHistory remembered = start(disk).own();
        try (FileHandle file = disk.open(DATA.resolve(HistoryFile.NAME))) {
            file.write(ByteBuffer.allocate(8), slot + 20L);
        }
        assertEquals(new Lineage.Continues(), Lineage.of(remembered, start(disk).own()));
    }
}
