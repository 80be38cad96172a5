package dev.balsa.broker.replication.statemachine;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.store.SnapshotSource;
import dev.balsa.broker.testing.TestState;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import dev.balsa.raft.RaftGroupId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SnapshotFilesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(7);
    private static final Path DATA = Path.of("/");

    @Test
    void aPowerCutAtAnyStepKeepsTheIndexThatRetentionReliesOn() throws IOException {
        for (int seed = 0; seed < 400; seed++) {
            CrashFs disk = new CrashFs(seed);
            SnapshotFiles files = new SnapshotFiles(disk, DATA);
            disk.cutAtOperation(1 + seed % 20);
            assertThrows(PowerCutException.class, () -> {
                for (byte index = 1; index < 100; index++) {
                    files.write(GROUP, index, source(new byte[] {index}));
                }
            });
            Checkpoint<SnapshotSource> found =
                    new SnapshotFiles(disk.afterPowerCut(new SplittableRandom(seed)), DATA).read(GROUP);
            assertTrue((found == null ? 0 : found.index()) >= files.index(GROUP), "seed " + seed);
            assertTrue(found == null || found.state().open().read() == found.index(), "seed " + seed);
        }
    }

    @Test
    void aCorruptOrMisplacedFileIsIgnored() throws IOException {
        CrashFs disk = new CrashFs(1);
        SnapshotFiles files = new SnapshotFiles(disk, DATA);
        files.write(GROUP, 5, source(new byte[] {1, 2, 3}));
        Path path = files.path(GROUP);
        for (int at = 0; at < disk.content(path).length; at++) {
            disk.flipBit(path, at, 3);
            assertNull(files.read(GROUP), "byte " + at);
            disk.flipBit(path, at, 3);
        }
        assertNotNull(files.read(GROUP));
        disk.rename(path, files.path(RaftGroupId.METADATA));
        assertNull(files.read(RaftGroupId.METADATA));
    }

    @Test
    void aLargeSnapshotIsReadBack() throws IOException {
        byte[] payload = new byte[1_000_003];
        new SplittableRandom(1).nextBytes(payload);
        SnapshotFiles files = TestState.snapshots();
        files.write(GROUP, 5, source(payload));
        assertArrayEquals(
                payload,
                Objects.requireNonNull(files.read(GROUP)).state().open().readAllBytes());
    }

    private static SnapshotSource source(byte[] bytes) {
        return () -> new ByteArrayInputStream(bytes);
    }
}
