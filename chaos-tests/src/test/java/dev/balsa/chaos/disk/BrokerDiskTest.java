package dev.balsa.chaos.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.Requirement;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests restoring a disk from a copy, and overlapping disk faults. */
@Tag("full")
@Timeout(60)
class BrokerDiskTest {
    private static final Path HOME = Path.of("target/chaos/disk-copy").toAbsolutePath();

    @BeforeAll
    static void requireLab() {
        Requirement.loop(HOME);
    }

    @Test
    void restoreRevertsWritesAndDeletions() throws Exception {
        try (BrokerDisk disk = BrokerDisk.volume(HOME, 32L << 20)) {
            Files.createDirectories(disk.data());
            Path kept = disk.data().resolve("kept");
            Path later = disk.data().resolve("later");
            Files.writeString(kept, "old");
            disk.copy("a");
            Files.writeString(kept, "new");
            Files.writeString(later, "new");
            disk.restoreCopy("a");
            assertEquals("old", Files.readString(kept));
            assertFalse(Files.exists(later));
            disk.copy("b");
            disk.wipe();
            disk.restoreCopy("b");
            assertEquals("old", Files.readString(kept));
        }
    }

    @Test
    void copyAfterPowerCutLacksUnsyncedData() throws Exception {
        try (BrokerDisk disk = BrokerDisk.volume(HOME, 32L << 20)) {
            Files.createDirectories(disk.data());
            disk.restorePower();
            Files.writeString(disk.data().resolve("unsynced"), "x");
            disk.cutPower();
            disk.copy("c");
            disk.restorePower();
            disk.fill();
            disk.restoreCopy("c");
            assertTrue(Files.exists(disk.data()));
            assertFalse(Files.exists(disk.data().resolve("unsynced")));
            Files.writeString(disk.data().resolve("room"), "x");
        }
    }

    @Test
    void wipeOverlapsWithAPowerCut() throws Exception {
        try (BrokerDisk disk = BrokerDisk.volume(HOME, 32L << 20)) {
            Files.createDirectories(disk.data());
            disk.restorePower();
            disk.cutPower();

            disk.wipe();
            disk.restorePower();

            assertFalse(Files.exists(disk.data()));
        }
    }

    /** A container that starts during a run inherits the mount, and keeps the shut-down file system alive. */
    @Test
    void powerIsRestoredWhileAnotherMountNamespaceHoldsTheVolume() throws Exception {
        try (BrokerDisk disk = BrokerDisk.volume(HOME, 32L << 20)) {
            Files.createDirectories(disk.data());
            Path synced = Files.writeString(disk.data().resolve("synced"), "x");
            disk.restorePower();
            Process container = new ProcessBuilder("unshare", "--mount", "sh", "-c", "echo ready; read line").start();
            try {
                assertEquals("ready", container.inputReader().readLine());
                disk.cutPower();
                disk.restorePower();
                assertEquals("x", Files.readString(synced));
            } finally {
                container.destroyForcibly().waitFor();
            }
        }
    }

    /** The space must be freed whichever fault is healed first. */
    @Test
    void spaceIsFreedWhenDiskFullOverlapsPowerCut() throws Exception {
        try (BrokerDisk disk = BrokerDisk.volume(HOME, 32L << 20)) {
            Files.createDirectories(disk.data());
            disk.fill();
            disk.cutPower();
            disk.free();
            disk.fill();
            disk.restorePower();
            assertHasFreeSpace(disk, "freed without power");
            disk.fill();
            disk.free();
            disk.cutPower();
            disk.restorePower();
            assertHasFreeSpace(disk, "freed and not synced");
            disk.fill();
            disk.cutPower();
            disk.restorePower();
            disk.free();
            assertHasFreeSpace(disk, "freed later");
        }
    }

    private static void assertHasFreeSpace(BrokerDisk disk, String when) throws IOException {
        Files.write(disk.data().resolve("room"), new byte[4 << 20]);
        assertEquals(4 << 20, Files.size(disk.data().resolve("room")), when);
    }
}
