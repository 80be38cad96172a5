package dev.balsa.chaos.disk;

import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A loop-mounted ext4 file system that can simulate a power cut, losing all unsynced data. Requires root and loop
 * devices.
 */
public final class LoopVolume implements AutoCloseable {
    private static final int UNMOUNT_TRIES = 100;

    private final Path image;
    private final Path mountPoint;
    private boolean mounted;

    private LoopVolume(Path image, Path mountPoint) {
        this.image = image;
        this.mountPoint = mountPoint;
    }

    /** Creates and mounts a file system, replacing any earlier one at the same paths. */
    public static LoopVolume create(Path image, Path mountPoint, long sizeBytes) throws IOException {
        removeLeftover(mountPoint);
        Files.createDirectories(mountPoint);
        Path parent = image.toAbsolutePath().getParent();
        if (parent != null) {
            Files.createDirectories(parent);
        }
        Files.deleteIfExists(image);
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(sizeBytes);
        }
        // Disable lazy initialization, which would write to the volume in the background.
        Shell.run("mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0,lazy_journal_init=0", image.toString());
        LoopVolume volume = new LoopVolume(image, mountPoint);
        volume.mount();
        return volume;
    }

    /**
     * Copies the image while it is in use and mounts the copy. The result is a crash image: it lacks data that is only
     * in the file system's page cache.
     */
    public LoopVolume copy(Path copiedImage, Path copiedMountPoint) throws IOException {
        removeLeftover(copiedMountPoint);
        Files.createDirectories(copiedMountPoint);
        Shell.run("cp", "--sparse=always", image.toString(), copiedImage.toString());
        LoopVolume volume = new LoopVolume(copiedImage, copiedMountPoint);
        volume.mount();
        return volume;
    }

    /**
     * Copies the image atomically while it is in use. The copy contains at least all synced data.
     *
     * @param isAlive false after {@link #cutPower}, in which case the copy contains the data that survived
     */
    void snapshot(Path copiedImage, boolean isAlive) throws IOException {
        if (isAlive) {
            Shell.run("fsfreeze", "--freeze", mountPoint.toString());
        }
        try {
            Shell.run("cp", "--sparse=always", image.toString(), copiedImage.toString());
        } finally {
            if (isAlive) {
                Shell.run("fsfreeze", "--unfreeze", mountPoint.toString());
            }
        }
    }

    /** Returns the blocks of deleted files to the machine, so that the image and its copies stay small. */
    void trim() throws IOException {
        // A block is free only once its deletion is in the journal.
        Shell.run("sync", "--file-system", mountPoint.toString());
        Shell.run("fstrim", "--quiet-unsupported", mountPoint.toString());
    }

    /** Replaces this image with another and remounts. All processes using the volume must have exited. */
    void replaceBy(Path otherImage) throws IOException {
        unmount();
        Files.move(otherImage, image, StandardCopyOption.REPLACE_EXISTING);
        mount();
    }

    /** Unmounts a volume left at this mount point by an earlier run. */
    public static void removeLeftover(Path mountPoint) throws IOException {
        if (isMounted(mountPoint)) {
            Shell.run("umount", "-l", mountPoint.toString());
        }
    }

    public Path mountPoint() {
        return mountPoint;
    }

    /**
     * Stops all writes to the image and drops the page cache. Processes using the volume get I/O errors; kill them
     * before calling {@link #restorePower}.
     */
    public void cutPower() throws IOException {
        FileSystemShutdown.shutdown(mountPoint);
    }

    /** Remounts the volume, as after a reboot. All processes using it must have exited. */
    public void restorePower() throws IOException {
        unmount();
        mount();
        if (isShutDown()) {
            // Another mount namespace, such as a container's, still holds the loop device, and mount has attached its
            // shut-down file system again. A copy of the image gets a new device.
            Path copy = image.resolveSibling(image.getFileName() + ".new");
            snapshot(copy, false);
            replaceBy(copy);
        }
    }

    private boolean isShutDown() {
        try (FileChannel root = FileChannel.open(mountPoint)) {
            root.force(true);
            return false;
        } catch (IOException e) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        if (mounted) {
            unmount();
        }
        Files.deleteIfExists(image);
    }

    private void mount() throws IOException {
        Shell.run("mount", "-o", "loop", image.toString(), mountPoint.toString());
        mounted = true;
    }

    private void unmount() throws IOException {
        // A killed process may briefly keep the volume busy.
        for (int i = 1; ; i++) {
            try {
                Shell.run("umount", mountPoint.toString());
                mounted = false;
                return;
            } catch (IOException e) {
                if (i == UNMOUNT_TRIES) {
                    throw e;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
    }

    private static boolean isMounted(Path mountPoint) throws IOException {
        String wanted = " " + mountPoint.toAbsolutePath() + " ";
        return Files.readAllLines(Path.of("/proc/mounts")).stream().anyMatch(line -> line.contains(wanted));
    }
}
