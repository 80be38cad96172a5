package dev.balsa.chaos.disk;

import dev.balsa.chaos.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A broker's storage: either a dedicated volume that supports power cuts, or a plain directory. Thread-safe. */
public final class BrokerDisk implements AutoCloseable {
    /**
     * Broker option for power-cut tests. A simulated power cut drops the page cache but not the device's cache. With
     * this option the journal is written through the page cache, so a missing fsync loses records.
     */
    public static final String BUFFERED_JOURNAL_OPTION = "fault.injection.enable=true";

    private final Path root;
    private final @Nullable LoopVolume volume;
    private boolean hasPower = true;
    private boolean isFilled;

    private BrokerDisk(Path root, @Nullable LoopVolume volume) {
        this.root = root;
        this.volume = volume;
    }

    /**
     * Creates a new file system.
     *
     * @param home existing directory for the image and the mount point
     */
    public static BrokerDisk volume(Path home, long sizeBytes) throws IOException {
        Path mountPoint = home.resolve("disk");
        return new BrokerDisk(mountPoint, LoopVolume.create(home.resolve("disk.img"), mountPoint, sizeBytes));
    }

    public static BrokerDisk directory(Path home) throws IOException {
        Path root = home.resolve("disk");
        Files.createDirectories(root);
        return new BrokerDisk(root, null);
    }

    /** The broker's {@code log.dir}. */
    public Path data() {
        return root.resolve("data");
    }

    /** Stops all writes and drops unsynced data. Kill the broker before calling {@link #restorePower}. */
    public synchronized void cutPower() throws IOException {
        hasPower = false;
        requireVolume().cutPower();
    }

    public synchronized void restorePower() throws IOException {
        requireVolume().restorePower();
        hasPower = true;
        removeUnlessFilled();
    }

    /** Takes a named copy. A volume is copied atomically; the writer of a plain directory must be paused. */
    public synchronized void copy(String name) throws IOException {
        if (volume == null) {
            Shell.run("cp", "-R", data().toString(), copyFile(name).toString());
        } else {
            volume.snapshot(copyFile(name), hasPower);
        }
    }

    /** Replaces the disk's contents with the named copy, consuming it. The broker must have exited. */
    public synchronized void restoreCopy(String name) throws IOException {
        if (volume == null) {
            wipe();
            Files.move(copyFile(name), data());
        } else {
            volume.replaceBy(copyFile(name));
        }
        hasPower = true;
        isFilled = false;
        // The copy may contain the filler file of a disk-full fault that has since been healed.
        removeUnlessFilled();
    }

    private Path copyFile(String name) {
        return root.resolveSibling("disk-" + name + (volume == null ? "" : ".img"));
    }

    /** Allocates all free space. A no-op while the disk has no power. */
    public synchronized void fill() throws IOException {
        requireVolume();
        if (!hasPower) {
            return;
        }
        isFilled = true;
        long freeBytes = freeBytes();
        if (freeBytes > 0) {
            Shell.run("fallocate", "-l", Long.toString(freeBytes), fillerFile().toString());
        }
    }

    /** Releases the space taken by {@link #fill}. Deferred while the disk has no power. */
    public synchronized void free() throws IOException {
        isFilled = false;
        if (hasPower) {
            removeUnlessFilled();
        }
    }

    /** Also needed after a power cut, which may undo an unsynced deletion. */
    private void removeUnlessFilled() throws IOException {
        if (!isFilled) {
            Files.deleteIfExists(fillerFile());
        }
    }

    /** Deletes all files. The broker must have exited. */
    public synchronized void wipe() throws IOException {
        if (!hasPower) {
            // A power cut overlaps with the wipe, and has shut the file system down.
            restorePower();
        }
        Shell.run("find", root.toString(), "-mindepth", "1", "-not", "-name", "lost+found", "-delete");
    }

    /** Deletes a subdirectory of the data directory, if it exists and the disk has power. */
    public synchronized void delete(String subdirectory) throws IOException {
        if (hasPower) {
            Shell.run("rm", "-rf", data().resolve(subdirectory).toString());
        }
    }

    /** Shrinks the image of a volume to the files that it holds, if the machine's file system supports that. */
    public synchronized void trim() throws IOException {
        if (volume != null) {
            volume.trim();
        }
    }

    /** Returns the bytes that the broker can still write. */
    public synchronized long freeBytes() throws IOException {
        return Files.getFileStore(root).getUsableSpace();
    }

    private Path fillerFile() {
        return root.resolve("hog");
    }

    private LoopVolume requireVolume() {
        if (volume == null) {
            throw new IllegalStateException(root + " is a plain directory, but this fault requires a loop volume");
        }
        return volume;
    }

    @Override
    public synchronized void close() throws IOException {
        if (volume != null) {
            volume.close();
        }
    }
}
