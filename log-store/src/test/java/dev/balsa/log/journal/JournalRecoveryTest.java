package dev.balsa.log.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.DiskOperation;
import dev.balsa.log.crash.PowerCut;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** Interrupts journal recovery repeatedly, at every operation. */
class JournalRecoveryTest {
    private static JournalRecovery open(CrashFs disk) throws IOException {
        return JournalRecovery.open(
                disk,
                JournalCrashImages.DIRECTORY,
                JournalCrashImages.SETTINGS,
                JournalCrashImages.OWNER,
                ParallelIo.sequential());
    }

    /** A disk with a durable journal directory, which the store normally provides. */
    private static CrashFs disk(long seed) throws IOException {
        CrashFs disk = new CrashFs(seed);
        disk.createDirectories(JournalCrashImages.DIRECTORY);
        disk.syncDirectory(Path.of("/"));
        disk.syncDirectory(Path.of("/data"));
        return disk;
    }

    private static List<Long> frames(JournalRecovery recovery) throws IOException {
        List<Long> lsns = new ArrayList<>();
        recovery.replay(
                4096,
                (lsn, record) -> {
                    if (!lsns.contains(lsn)) {
                        lsns.add(lsn);
                    }
                },
                () -> {});
        return lsns;
    }

    @Test
    void interruptedRecoveryLosesNothingAndIsNotCorruption() throws IOException {
        int cuts = 0;
        for (int seed = 0; seed < 150; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            CrashFs disk = disk(seed);
            Journal journal = open(disk).resume(1);
            List<Long> acknowledged = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                acknowledged.add(JournalCrashImages.append(journal, JournalCrashImages.records(1 + 3 * i, random)));
            }
            for (int operation = 1; operation < 14; operation++) {
                // Kill, so that the last frame may exist only in the page cache; then cut the power while it is
                // rewritten.
                CrashFs at = disk.afterKill();
                at.cutAtOperation(at.operations() + operation);
                try {
                    open(at).resume(1);
                } catch (PowerCutException cut) {
                    cuts++;
                }
                CrashFs after = at.afterPowerCut(random);
                JournalRecovery recovery = open(after);
                assertEquals(acknowledged, frames(recovery), "seed " + seed + ", operation " + operation);
                recovery.resume(1);
                assertEquals(acknowledged, frames(open(after.afterPowerCut(random))));
            }
        }
        assertTrue(cuts > 500, "cuts " + cuts);
    }

    /** A broker crashes repeatedly during startup, with no spare journal file. */
    @Test
    void crashLoopDoesNotFillDisk() throws IOException {
        for (int operation = 1; operation < 14; operation++) {
            SplittableRandom random = new SplittableRandom(operation);
            CrashFs disk = disk(operation);
            Journal journal = open(disk).resume(1);
            long acknowledged = 0;
            for (int i = 0; i < 3; i++) {
                acknowledged = JournalCrashImages.append(journal, JournalCrashImages.records(1 + 3 * i, random));
            }
            for (int start = 0; start < 20; start++) {
                disk = random.nextBoolean() ? disk.afterKill() : disk.afterPowerCut(random);
                disk.cutAtOperation(disk.operations() + operation);
                try {
                    open(disk).resume(1);
                } catch (PowerCutException cut) {
                    assertTrue(disk.isCut());
                }
                disk = disk.afterKill();
                int files = disk.list(JournalCrashImages.DIRECTORY).size();
                assertTrue(
                        files <= JournalCrashImages.SETTINGS.files() + 3,
                        files + " files after " + start + " starts cut at operation " + operation);
            }
            assertEquals(acknowledged, frames(open(disk)).getLast());
        }
    }

    @Test
    void resumeMakesReplayedFramesDurable() throws IOException {
        CrashFs disk = disk(1);
        SplittableRandom random = new SplittableRandom(1);
        Journal journal = open(disk).resume(1);
        JournalCrashImages.append(journal, JournalCrashImages.records(1, random));
        long lsn = journal.nextLsn();
        disk.fail("killed here", 1, attempt -> attempt.operation() == DiskOperation.FORCE);
        try {
            JournalCrashImages.append(journal, JournalCrashImages.records(4, random));
        } catch (IOException expected) {
            assertTrue(String.valueOf(expected.getMessage()).contains("killed here"));
        }
        CrashFs killed = disk.afterKill();
        JournalRecovery recovery = open(killed);
        assertTrue(frames(recovery).contains(lsn), "the frame is still in the page cache");
        recovery.resume(1);
        CrashFs after = killed.afterPowerCut(new PowerCut(4096, PowerCut.Style.NOTHING), random);
        assertTrue(frames(open(after)).contains(lsn), "a replayed frame must be durable");
    }

    @Test
    void lastSpareIsReservedForCheckpoints() throws IOException {
        CrashFs disk = disk(1);
        SplittableRandom random = new SplittableRandom(1);
        Journal journal = open(disk).resume(1);
        JournalCrashImages.prepare(journal);
        int frames = 0;
        while (journal.capacity(FramePriority.DATA) > 20_000) {
            JournalCrashImages.append(journal, JournalCrashImages.records(1 + 3 * frames++, random));
        }
        assertTrue(journal.isLowOnSpares());
        assertEquals(journal.maxBodyBytes(), journal.capacity(FramePriority.CHECKPOINT));
        long live = journal.currentFirstLsn();
        JournalCrashImages.append(journal, List.of(new JournalRecord.Checkpoint(live, 0)));
        assertTrue(journal.release(live));
        assertFalse(journal.release(live));
        assertTrue(journal.recycleFreed());
        assertFalse(journal.isLowOnSpares());
        assertEquals(4, journal.fileCount());
    }

    @Test
    void newerFormatIsNotReportedAsCorruption() throws IOException {
        CrashFs disk = disk(1);
        open(disk).resume(1).close();
        try (FileHandle file = disk.open(JournalCrashImages.DIRECTORY.resolve(
                disk.list(JournalCrashImages.DIRECTORY).getFirst()))) {
            ByteBuffer block = ByteBuffer.allocate(JournalBlock.BYTES);
            file.read(block, 0);
            block.putShort(62, (short) 99);
            CRC32C checksum = new CRC32C();
            checksum.update(block.array(), 8, JournalBlock.BYTES - 8);
            file.write(block.putInt(4, (int) checksum.getValue()).clear(), 0);
        }

        String message =
                String.valueOf(assertThrows(IOException.class, () -> open(disk)).getMessage());
        assertTrue(message.contains("journal format 99") && message.contains("run the version"), message);
    }
}
