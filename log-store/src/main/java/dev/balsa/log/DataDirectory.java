package dev.balsa.log;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A formatted data directory and its identity. Holds an exclusive lock until closed. */
public final class DataDirectory implements AutoCloseable {
    static final String IDENTITY = "balsa.properties";
    /** The file that a running broker keeps locked. */
    public static final String LOCK = "balsa.lock";

    private static final String UNFINISHED = "balsa.properties.unfinished";

    /** Names tolerated when formatting: the file system's own, and remains of an interrupted format. */
    static final Set<String> IGNORED_FILES = Set.of(
            "lost+found", UNFINISHED, LOCK, Provisioning.PENDING, Provisioning.TEMPORARY, Provisioning.QUARANTINE);

    private final Path path;
    private final Identity identity;
    private final Closeable lock;

    private DataDirectory(Path path, Identity identity, Closeable lock) {
        this.path = path;
        this.identity = identity;
        this.lock = lock;
    }

    /**
     * The immutable identity written by formatting.
     *
     * @param incarnation generated when the broker is formatted; part of the id of each of its replicas
     * @param initialControllers initial voters of the metadata group, as {@code id@host:port:incarnation}
     * @param directory id of this directory; equals the incarnation for the broker's first directory
     * @param directories ids of all the broker's data directories, including this one
     */
    public record Identity(
            String clusterId,
            int brokerId,
            UUID incarnation,
            List<String> initialControllers,
            UUID directory,
            List<UUID> directories) {
        public Identity {
            initialControllers = List.copyOf(initialControllers);
            directories = List.copyOf(directories);
            if (!directories.contains(directory) || !directories.getFirst().equals(incarnation)) {
                throw new IllegalArgumentException(
                        "directory " + directory + " of incarnation " + incarnation + " is not one of " + directories);
            }
        }

        /** Creates the identity of a broker with one data directory. */
        public Identity(String clusterId, int brokerId, UUID incarnation, List<String> initialControllers) {
            this(clusterId, brokerId, incarnation, initialControllers, incarnation, List.of(incarnation));
        }

        /** Returns the identity of another directory of the same broker. */
        Identity directory(UUID id, List<UUID> all) {
            return new Identity(clusterId, brokerId, incarnation, initialControllers, id, all);
        }

        boolean isSameBroker(Identity other) {
            return brokerId == other.brokerId
                    && clusterId.equals(other.clusterId)
                    && incarnation.equals(other.incarnation);
        }

        /** The owner id in every block of a journal, which exposes blocks from another journal or directory. */
        public long journalOwner(int journal) {
            return directory.getMostSignificantBits() ^ directory.getLeastSignificantBits() ^ ((long) journal << 32);
        }
    }

    /** Writes the identity durably. Rejects a directory that is already formatted or not empty. */
    public static void format(FileIo io, Path directory, Identity identity) throws IOException {
        byte[] bytes = IdentityFile.encode(identity);
        try {
            requireFormattable(io, directory);
            io.createDirectories(directory);
            Path unfinished = directory.resolve(UNFINISHED);
            io.delete(unfinished);
            try (FileHandle file = io.create(unfinished)) {
                file.write(ByteBuffer.wrap(bytes), 0);
                file.force();
            }
            io.rename(unfinished, directory.resolve(IDENTITY));
            io.syncDirectory(directory);
            Path parent = directory.toAbsolutePath().getParent();
            if (parent != null) {
                io.syncDirectory(parent);
            }
        } catch (AccessDeniedException e) {
            throw accessDenied(directory, e);
        }
    }

    /** Rejects a directory that is already formatted or not empty. */
    static void requireFormattable(FileIo io, Path directory) throws IOException {
        if (io.exists(directory.resolve(IDENTITY))) {
            throw new IOException(
                    directory + " is formatted already. Start the broker with it, or choose another directory;"
                            + " Balsa never formats over data.");
        }
        requireNoForeignFiles(io, directory, "Choose an empty directory");
    }

    /** Locks a formatted directory and reads its identity. Error messages include a remedy. */
    public static DataDirectory open(FileIo io, Path directory) throws IOException {
        try {
            Identity identity = readIdentity(io, directory);
            Closeable lock = io.tryLock(directory.resolve(LOCK));
            if (lock == null) {
                throw new IOException(
                        directory + " is in use by another broker process. Stop that one first, or give this broker a"
                                + " directory of its own.");
            }
            return new DataDirectory(directory, identity, lock);
        } catch (AccessDeniedException e) {
            throw accessDenied(directory, e);
        }
    }

    /** Like {@link #readIdentity}, but adds a remedy to permission errors. */
    static Identity identityOf(FileIo io, Path directory) throws IOException {
        try {
            return readIdentity(io, directory);
        } catch (AccessDeniedException e) {
            throw accessDenied(directory, e);
        }
    }

    /** Reads the identity without taking the lock. */
    public static Identity readIdentity(FileIo io, Path directory) throws IOException {
        Path file = directory.resolve(IDENTITY);
        if (!io.exists(file)) {
            if (!io.exists(directory)) {
                throw new IOException(directory + " does not exist. Mount its disk, or correct the path.");
            }
            requireNoForeignFiles(io, directory, "Correct the path");
            throw new IOException(directory + " is not formatted. Mount its disk, or correct the path.");
        }
        try (FileHandle handle = io.open(file)) {
            long size = Math.min(handle.size(), IdentityFile.MAX_BYTES);
            ByteBuffer bytes = ByteBuffer.allocate((int) size);
            handle.read(bytes, 0);
            return IdentityFile.decode(bytes.array(), file.toString());
        }
    }

    private static void requireNoForeignFiles(FileIo io, Path directory, String advice) throws IOException {
        List<String> foreign = io.list(directory).stream()
                .filter(name -> !IGNORED_FILES.contains(name))
                .limit(3)
                .toList();
        if (!foreign.isEmpty()) {
            throw new IOException(directory + " is not a Balsa data directory and not empty: it holds "
                    + String.join(", ", foreign) + ". " + advice + "; nothing was changed.");
        }
    }

    public static IOException accessDenied(Path directory, AccessDeniedException cause) {
        return new IOException(
                directory + " cannot be read and written by this user (" + cause.getFile()
                        + "). Correct its owner and permissions, or run the broker as its owner.",
                cause);
    }

    Identity identity() {
        return identity;
    }

    Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
