package dev.balsa.log;

import dev.balsa.log.DataDirectory.Identity;
import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Formats the data directories of one node and moves their contents to quarantine, atomically across directories and
 * crashes. The next identity is first written to {@code balsa.pending}; {@link #recover} completes what that file
 * describes. Methods block and take the directory locks, so the directories must not be open. Not thread-safe.
 */
public final class Provisioning {
    static final String PENDING = "balsa.pending";
    static final String TEMPORARY = "balsa.tmp";
    static final String QUARANTINE = "quarantine";
    private static final String REASON = "reason.txt";
    private static final String NO_CLUSTER = "";

    /**
     * Former contents of a data directory. Balsa never deletes them.
     *
     * @param path readable like any data directory
     * @param reason the text given to {@link #quarantine}
     * @param divergedLogs the directories in its {@code topics/} and {@code orphans/} that were marked as diverged
     */
    public record Quarantined(Path path, String reason, List<Path> divergedLogs) {}

    private interface Change {
        void apply() throws IOException;
    }

    private final FileIo io;
    private final List<Path> paths;
    private final Supplier<UUID> ids;

    /** @param ids never returns the same id twice */
    public Provisioning(FileIo io, List<Path> paths, Supplier<UUID> ids) {
        this.io = io;
        this.paths = List.copyOf(paths);
        this.ids = ids;
    }

    /**
     * Completes an interrupted {@link #format} or {@link #quarantine}.
     *
     * @return whether any directory is formatted; {@link DirectorySet#open} checks that all are
     */
    public boolean recover() throws IOException {
        if (pending() != null) {
            locked(this::complete);
        }
        for (Path path : paths) {
            if (isFormatted(path)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the incarnation that the empty directories will have. It is durable, since peers may name it as a voter
     * before this node learns of the cluster.
     *
     * @throws IOException if a directory is not empty or not writable
     */
    public UUID reserveIncarnation(int nodeId) throws IOException {
        requireEmpty();
        Identity found = pending();
        UUID incarnation = found != null && found.brokerId() == nodeId ? found.incarnation() : ids.get();
        locked(() -> writePending(new Identity(NO_CLUSTER, nodeId, incarnation, List.of())));
        return incarnation;
    }

    /** Formats empty directories. */
    public void format(Identity identity) throws IOException {
        locked(() -> {
            requireEmpty();
            writePending(identity);
            complete();
        });
    }

    /** Moves the contents of each directory to its {@code quarantine/<id>}, and formats it with a new incarnation. */
    public void quarantine(Identity old, String reason) throws IOException {
        Identity next = new Identity(old.clusterId(), old.brokerId(), ids.get(), old.initialControllers());
        locked(() -> {
            for (Path path : paths) {
                Path target = quarantineOf(path, next);
                io.createDirectories(target);
                write(target, REASON, (reason + "\n").getBytes(StandardCharsets.UTF_8));
                io.syncDirectory(path.resolve(QUARANTINE));
                io.syncDirectory(path);
            }
            writePending(next);
            complete();
        });
    }

    /** Lists the quarantined contents of all directories. Takes no lock. */
    public List<Quarantined> quarantined() throws IOException {
        List<Quarantined> found = new ArrayList<>();
        for (Path path : paths) {
            for (String name : io.list(path.resolve(QUARANTINE))) {
                Path one = path.resolve(QUARANTINE).resolve(name);
                if (isFormatted(one) && io.exists(one.resolve(REASON))) {
                    List<Path> logRoots = List.of(one.resolve("topics"), one.resolve("orphans"));
                    found.add(new Quarantined(
                            one,
                            new String(read(one.resolve(REASON)), StandardCharsets.UTF_8).strip(),
                            KeptLogs.marked(io, logRoots, KeptLogs.DIVERGED_MARK)));
                }
            }
        }
        return found;
    }

    private void complete() throws IOException {
        Identity next = pending();
        if (next == null || next.clusterId().equals(NO_CLUSTER)) {
            return;
        }
        if (next.directories().size() != paths.size()) {
            throw new IOException("Formatting of " + next.directories().size()
                    + " data directories was interrupted, but log.dirs now names " + paths.size()
                    + ". Start once with the previous log.dirs.");
        }
        List<UUID> unused = new ArrayList<>(next.directories());
        List<Path> remaining = new ArrayList<>();
        for (Path path : paths) {
            // A killed process may have left names that a power cut would still undo.
            if (io.exists(quarantineOf(path, next))) {
                io.syncDirectory(quarantineOf(path, next));
            }
            io.syncDirectory(path);
            Identity present = isFormatted(path) ? DataDirectory.readIdentity(io, path) : null;
            if (present != null && present.isSameBroker(next)) {
                unused.remove(present.directory());
            } else {
                remaining.add(path);
            }
        }
        for (Path path : remaining) {
            if (io.exists(quarantineOf(path, next))) {
                moveContents(path, quarantineOf(path, next));
            }
            DataDirectory.format(io, path, next.directory(unused.removeFirst(), next.directories()));
        }
        Path home = pendingDirectory();
        io.delete(home.resolve(PENDING));
        io.syncDirectory(home);
    }

    private void moveContents(Path from, Path to) throws IOException {
        for (String name : io.list(from)) {
            if (!DataDirectory.IGNORED_FILES.contains(name)) {
                io.rename(from.resolve(name), to.resolve(name));
            }
        }
        io.syncDirectory(to);
        io.syncDirectory(from);
    }

    private static Path quarantineOf(Path path, Identity next) {
        return path.resolve(QUARANTINE).resolve(next.incarnation().toString());
    }

    private boolean isFormatted(Path path) throws IOException {
        return io.exists(path.resolve(DataDirectory.IDENTITY));
    }

    private void requireEmpty() throws IOException {
        for (Path path : paths) {
            try {
                DataDirectory.requireFormattable(io, path);
            } catch (AccessDeniedException e) {
                throw DataDirectory.accessDenied(path, e);
            }
        }
    }

    /** The order of log.dirs may have changed since the file was written. */
    private Path pendingDirectory() throws IOException {
        for (Path path : paths) {
            if (io.exists(path.resolve(PENDING))) {
                return path;
            }
        }
        return paths.getFirst();
    }

    private @Nullable Identity pending() throws IOException {
        Path file = pendingDirectory().resolve(PENDING);
        return io.exists(file) ? IdentityFile.decode(read(file), file.toString()) : null;
    }

    private void writePending(Identity identity) throws IOException {
        List<UUID> all = new ArrayList<>(List.of(identity.incarnation()));
        paths.stream().skip(1).forEach(_ -> all.add(ids.get()));
        write(pendingDirectory(), PENDING, IdentityFile.encode(identity.directory(identity.incarnation(), all)));
    }

    private byte[] read(Path path) throws IOException {
        try (FileHandle file = io.open(path)) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), IdentityFile.MAX_BYTES));
            file.read(bytes, 0);
            return bytes.array();
        }
    }

    private void write(Path directory, String name, byte[] bytes) throws IOException {
        Path temporary = directory.resolve(TEMPORARY);
        io.delete(temporary);
        try (FileHandle file = io.create(temporary)) {
            file.write(ByteBuffer.wrap(bytes), 0);
            file.force();
        }
        io.rename(temporary, directory.resolve(name));
        io.syncDirectory(directory);
    }

    private void locked(Change change) throws IOException {
        lockFrom(0, change);
    }

    private void lockFrom(int index, Change change) throws IOException {
        if (index == paths.size()) {
            change.apply();
            return;
        }
        Path path = paths.get(index);
        try {
            createDurably(path.toAbsolutePath());
            try (Closeable lock = io.tryLock(path.resolve(DataDirectory.LOCK))) {
                if (lock == null) {
                    throw new IOException(
                            path
                                    + " is in use by another broker process, or named twice in log.dirs. Give each broker directories of its own.");
                }
                lockFrom(index + 1, change);
            }
        } catch (AccessDeniedException e) {
            throw DataDirectory.accessDenied(path, e);
        }
    }

    private void createDurably(Path path) throws IOException {
        Path parent = path.getParent();
        if (parent != null) {
            if (!io.exists(parent)) {
                createDurably(parent);
            }
            io.createDirectories(path);
            io.syncDirectory(parent);
        }
    }
}
