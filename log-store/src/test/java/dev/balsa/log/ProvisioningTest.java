package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.crash.CrashFs;
import dev.balsa.log.crash.PowerCutException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cuts the power at every disk operation, and restarts with the directories in another order. */
class ProvisioningTest {
    private static final List<Path> PATHS = List.of(Path.of("/a/data"), Path.of("/b/data"));

    private long ids;

    private Provisioning provisioning(CrashFs disk, List<Path> paths) {
        return new Provisioning(disk, paths, () -> new UUID(1, ++ids));
    }

    private static DataDirectory.Identity reserve(Provisioning directories) throws IOException {
        return new DataDirectory.Identity("c", 1, directories.reserveIncarnation(1), List.of());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void formatKeepsTheReservedIncarnation(int seed) throws IOException {
        boolean finished = false;
        for (int cut = 1; !finished; cut++) {
            CrashFs disk = new CrashFs(seed);
            DataDirectory.Identity identity = reserve(provisioning(disk, PATHS));
            disk.cutAtOperation(disk.operations() + cut);
            try {
                provisioning(disk, PATHS).format(identity);
                finished = true;
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
            }
            CrashFs after = disk.afterPowerCut(new SplittableRandom(1_000L * seed + cut));
            Provisioning restarted = provisioning(after, PATHS.reversed());
            if (!restarted.recover()) {
                assertFalse(finished);
                restarted.format(reserve(restarted));
            }
            try (DirectorySet open = DirectorySet.open(after, PATHS)) {
                assertEquals(identity.incarnation(), open.identity().incarnation(), "cut " + cut);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void quarantineMovesAllOrNothing(int seed) throws IOException {
        boolean finished = false;
        for (int cut = 1; !finished; cut++) {
            CrashFs disk = new CrashFs(seed);
            Provisioning directories = provisioning(disk, PATHS);
            DataDirectory.Identity old = reserve(directories);
            directories.format(old);
            for (Path path : PATHS) {
                disk.createDirectories(path.resolve("topics"));
                disk.syncDirectory(path);
            }
            disk.cutAtOperation(disk.operations() + cut);
            try {
                directories.quarantine(old, "why");
                finished = true;
            } catch (PowerCutException e) {
                assertTrue(disk.isCut());
            }
            CrashFs after = disk.afterPowerCut(new SplittableRandom(1_000L * seed + cut));
            Provisioning restarted = provisioning(after, PATHS.reversed());
            assertTrue(restarted.recover());
            try (DirectorySet open = DirectorySet.open(after, PATHS)) {
                boolean moved = !open.identity().incarnation().equals(old.incarnation());
                assertTrue(moved || !finished);
                assertEquals(moved ? 2 : 0, restarted.quarantined().size(), "cut " + cut);
                for (Path path : PATHS) {
                    assertEquals(!moved, after.exists(path.resolve("topics")), "cut " + cut);
                }
                for (Provisioning.Quarantined kept : restarted.quarantined()) {
                    assertTrue(after.exists(kept.path().resolve("topics")), "cut " + cut);
                }
            }
        }
    }
}
