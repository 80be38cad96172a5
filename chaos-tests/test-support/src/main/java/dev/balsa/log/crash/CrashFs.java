package dev.balsa.log.crash;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory file system that guarantees only what POSIX does. File contents survive a power cut once fsynced, names
 * once their directory is synced. An arbitrary subset of other changes survives: overwritten blocks may revert, sizes
 * and contents may disagree, and changes may be reordered.
 *
 * <p>Deterministic and thread-safe. A power cut produces a separate crash image, so one state can be cut in many ways.
 */
public final class CrashFs implements FileIo {
    private static final long NEVER = Long.MAX_VALUE;

    /** An operation about to run. {@code number} counts mutating operations from 1, and is 0 for others. */
    public record Attempt(DiskOperation operation, Path path, long number) {}

    private static final class Fault {
        private final Predicate<Attempt> when;
        private final String cause;
        private int times;

        Fault(Predicate<Attempt> when, String cause, int times) {
            this.when = when;
            this.cause = cause;
            this.times = times;
        }
    }

    private final CrashNamespace names;
    private final RandomGenerator random;
    private final List<Fault> faults = new ArrayList<>();
    private final Set<Path> locks = new HashSet<>();
    private final Map<DiskOperation, Long> counts = new EnumMap<>(DiskOperation.class);
    private long operations;
    private long bytesWritten;
    private long openHandles;
    private long cutAt = NEVER;
    private long limitBytes = Long.MAX_VALUE;
    private boolean isQuota;
    private long maxUsableBytes = Long.MAX_VALUE;
    private @Nullable Path fullPath;
    private boolean ignoresForce;
    private boolean hasDirectIo = true;
    private @Nullable Path denied;
    private long maxOpenFiles = Long.MAX_VALUE;
    private boolean poweredOff;

    /** Creates an empty disk. The seed determines the effects of failed or interrupted operations. */
    public CrashFs(long seed) {
        this(new CrashNamespace(), new SplittableRandom(seed));
    }

    private CrashFs(CrashNamespace names, RandomGenerator random) {
        this.names = names;
        this.random = random;
    }

    // ---- power cuts ---------------------------------------------------------------------------------------------

    /**
     * Cuts the power at this mutating operation (see {@link #operations}), which takes full, partial or no effect. It
     * and all later operations throw {@link PowerCutException}.
     */
    public synchronized void cutAtOperation(long number) {
        cutAt = number;
    }

    /** Number of mutating operations so far. */
    public synchronized long operations() {
        return operations;
    }

    public synchronized boolean isCut() {
        return poweredOff;
    }

    /** Cuts the power now: every later operation throws {@link PowerCutException}. */
    public synchronized void powerOff() {
        poweredOff = true;
    }

    /** Returns a crash image for a power cut at this moment; this disk is unaffected. */
    public CrashFs afterPowerCut(PowerCut cut, RandomGenerator choices) {
        return afterPowerCut(cut, _ -> false, choices);
    }

    /** @param hasSmallSectors selects by name the files in which each 512 bytes of a write survive separately */
    public synchronized CrashFs afterPowerCut(
            PowerCut cut, Predicate<String> hasSmallSectors, RandomGenerator choices) {
        List<Long> unsynced = new ArrayList<>();
        names.collectSequences(unsynced);
        unsynced.sort(null);
        long last = switch (cut.style()) {
            case NOTHING -> 0;
            case EVERYTHING, SCATTERED -> operations;
            case ORDERED -> unsynced.isEmpty() ? 0 : unsynced.get(choices.nextInt(unsynced.size())) - 1;
        };
        return new CrashFs(
                names.afterPowerCut(cut, hasSmallSectors, last, choices), new SplittableRandom(choices.nextLong()));
    }

    /** Returns a crash image for a random style of power cut. */
    public CrashFs afterPowerCut(RandomGenerator choices) {
        return afterPowerCut(PowerCut.random(choices), choices);
    }

    /** Returns a crash image for a process kill: all data is visible, and unsynced changes remain unsynced. */
    public synchronized CrashFs afterKill() {
        CrashFs next = new CrashFs(names.copy(), new SplittableRandom(random.nextLong()));
        next.operations = operations;
        return next;
    }

    // ---- fault injection ----------------------------------------------------------------------------------------

    /**
     * The next {@code times} operations for which {@code when} holds fail with an {@link IOException}. A failed force
     * drops the pages it did not write; a failed write may have written a part.
     */
    public synchronized void fail(String cause, int times, Predicate<Attempt> when) {
        faults.add(new Fault(when, cause, times));
    }

    /** Denies access to this path and everything below it. */
    public synchronized void deny(Path path) {
        denied = path;
    }

    /** Sets the value of {@link #maxOpenFiles()}; the limit is not enforced. */
    public synchronized void setMaxOpenFiles(long files) {
        maxOpenFiles = files;
    }

    /** Fails writes that would take the total size of all files above this limit. */
    public synchronized void limitBytes(long bytes) {
        limitBytes = bytes;
    }

    /** Fills the disk, so that files can grow by only this much in total. */
    public synchronized void leaveFree(long bytes) {
        limitBytes = usedBytes() + bytes;
    }

    /** Caps the reported free space until the next kill or power cut. Writes still succeed, and deletes do not help. */
    public synchronized void reportFree(long bytes) {
        maxUsableBytes = bytes;
    }

    /** Like {@link #limitBytes}, but reported free space stays unlimited, as with a user quota. */
    public synchronized void limitByQuota(long bytes) {
        limitBytes = bytes;
        isQuota = true;
    }

    /** Prevents files at or below this path from growing; null lifts the restriction. */
    public synchronized void denyGrowth(@Nullable Path path) {
        fullPath = path;
    }

    /** Makes fsync succeed without doing anything, as a negative control for durability tests. */
    public synchronized void ignoreForce() {
        ignoresForce = true;
    }

    /** Makes {@link #openDirect} return buffered handles, until the next kill or power cut. */
    public synchronized void disableDirectIo() {
        hasDirectIo = false;
    }

    /** Silently overwrites bytes on the disk. */
    public synchronized void corrupt(Path path, long position, byte[] bytes) throws IOException {
        names.file(path).corrupt(Math.toIntExact(position), bytes);
    }

    public synchronized void flipBit(Path path, long position, int bit) throws IOException {
        CrashFile file = names.file(path);
        file.corrupt(Math.toIntExact(position), new byte[] {(byte) (file.read((int) position) ^ 1 << bit)});
    }

    /** Silently removes the end of a file, and makes the rest durable. */
    public synchronized void loseEnd(Path path, int keptBytes) throws IOException {
        CrashFile file = names.file(path);
        file.truncate(operations, keptBytes);
        file.force();
    }

    // ---- observation --------------------------------------------------------------------------------------------

    /** The visible content of every file. Not counted as an operation, and available after a power cut. */
    public synchronized Map<Path, byte[]> contents() {
        TreeMap<Path, byte[]> contents = new TreeMap<>();
        names.files().forEach((path, file) -> contents.put(path, file.content()));
        return contents;
    }

    public synchronized byte[] content(Path path) throws IOException {
        return names.file(path).content();
    }

    public synchronized long count(DiskOperation operation) {
        return counts.getOrDefault(operation, 0L);
    }

    public synchronized long bytesWritten() {
        return bytesWritten;
    }

    /** Files that were opened and not closed. */
    public synchronized long openHandles() {
        return openHandles;
    }

    // ---- FileIo -------------------------------------------------------------------------------------------------

    @Override
    public synchronized FileHandle create(Path path) throws IOException {
        if (requirePower().find(path) != null) {
            throw new FileAlreadyExistsException(path.toString());
        }
        CrashFile[] created = new CrashFile[1];
        change(DiskOperation.CREATE, path, () -> created[0] = names.create(operations, path));
        openHandles++;
        return new Handle(path, created[0]);
    }

    @Override
    public synchronized FileHandle open(Path path) throws IOException {
        CrashFile file = requirePower().file(path);
        observe(DiskOperation.OPEN, path);
        openHandles++;
        return new Handle(path, file);
    }

    @Override
    public synchronized FileHandle openDirect(Path path) throws IOException {
        return hasDirectIo ? new AlignedFileHandle(open(path)) : open(path);
    }

    @Override
    public synchronized boolean exists(Path path) {
        return requirePower().find(path) != null;
    }

    @Override
    public synchronized boolean isDirectory(Path path) {
        return requirePower().find(path) instanceof CrashDirectory;
    }

    @Override
    public synchronized List<String> list(Path directory) {
        return requirePower().find(directory) instanceof CrashDirectory found
                ? List.copyOf(found.live.keySet())
                : List.of();
    }

    @Override
    public synchronized void createDirectories(Path directory) throws IOException {
        requirePower();
        change(DiskOperation.CREATE_DIRECTORIES, directory, () -> names.createDirectories(operations, directory));
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        requirePower();
        change(DiskOperation.RENAME, from, () -> names.rename(operations, from, to));
    }

    @Override
    public synchronized void delete(Path path) throws IOException {
        CrashNode node = requirePower().find(path);
        if (node instanceof CrashDirectory directory && !directory.live.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        if (node != null) {
            change(DiskOperation.DELETE, path, () -> names.delete(operations, path));
        }
    }

    @Override
    public synchronized void syncDirectory(Path directory) throws IOException {
        CrashDirectory found = requirePower().directory(directory);
        change(DiskOperation.SYNC_DIRECTORY, directory, () -> {
            if (!ignoresForce) {
                names.sync(found);
            }
        });
    }

    @Override
    public synchronized long maxOpenFiles() {
        return maxOpenFiles;
    }

    @Override
    public synchronized long usableBytes(Path directory) {
        return isQuota || limitBytes == Long.MAX_VALUE
                ? maxUsableBytes
                : Math.clamp(limitBytes - usedBytes(), 0, maxUsableBytes);
    }

    /** Unlimited: a limit stands for the files of other programs. */
    @Override
    public long totalBytes(Path directory) {
        return Long.MAX_VALUE;
    }

    @Override
    public synchronized @Nullable Closeable tryLock(Path path) throws IOException {
        Path key = path.toAbsolutePath().normalize();
        if (requirePower().find(path) == null) {
            create(path).close();
        }
        return locks.add(key) ? () -> unlock(key) : null;
    }

    private synchronized void unlock(Path key) {
        locks.remove(key);
    }

    // ---- operation execution ------------------------------------------------------------------------------------

    private interface Action {
        void run() throws IOException;
    }

    private CrashNamespace requirePower() {
        if (poweredOff) {
            throw new PowerCutException("the power is cut");
        }
        return names;
    }

    private void observe(DiskOperation operation, Path path) throws IOException {
        counts.merge(operation, 1L, Long::sum);
        String fault = faultFor(new Attempt(operation, path, 0));
        if (fault != null) {
            throw new IOException(fault);
        }
    }

    private void change(DiskOperation operation, Path path, Action action) throws IOException {
        change(operation, path, action, () -> {});
    }

    /** @param partialEffect applied when the operation fails or is interrupted */
    private void change(DiskOperation operation, Path path, Action action, Action partialEffect) throws IOException {
        operations++;
        counts.merge(operation, 1L, Long::sum);
        if (operations >= cutAt) {
            poweredOff = true;
            switch (random.nextInt(3)) {
                case 0 -> action.run();
                case 1 -> partialEffect.run();
                default -> {}
            }
            throw new PowerCutException("the power was cut at operation " + operations + ", " + operation + " " + path);
        }
        String fault = faultFor(new Attempt(operation, path, operations));
        if (fault != null) {
            partialEffect.run();
            throw new IOException(fault);
        }
        action.run();
    }

    private @Nullable String faultFor(Attempt attempt) throws AccessDeniedException {
        if (denied != null && attempt.path.startsWith(denied)) {
            throw new AccessDeniedException(attempt.path.toString());
        }
        for (Iterator<Fault> each = faults.iterator(); each.hasNext(); ) {
            Fault fault = each.next();
            if (fault.when.test(attempt)) {
                if (--fault.times <= 0) {
                    each.remove();
                }
                return fault.cause + " (" + attempt.operation + " " + attempt.path + ")";
            }
        }
        return null;
    }

    private long usedBytes() {
        return names.files().values().stream().mapToLong(CrashFile::size).sum();
    }

    private final class Handle implements FileHandle {
        private final Path path;
        private final CrashFile file;
        private boolean open = true;

        Handle(Path path, CrashFile file) {
            this.path = path;
            this.file = file;
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            byte[] bytes = new byte[source.remaining()];
            source.get(bytes);
            synchronized (CrashFs.this) {
                requireOpen();
                int at = Math.toIntExact(position);
                int allowed = writableBytes(path, at, bytes.length);
                // The kernel copies a write page by page, so an interruption leaves whole pages.
                int reached = at + random.nextInt(allowed + 1);
                int part = Math.max(0, reached / PowerCut.PAGE_BYTES * PowerCut.PAGE_BYTES - at);
                change(
                        DiskOperation.WRITE,
                        path,
                        () -> put(at, allowed == bytes.length ? bytes : Arrays.copyOf(bytes, allowed)),
                        () -> put(at, Arrays.copyOf(bytes, part)));
                if (allowed < bytes.length) {
                    throw new IOException("No space left on device: " + path);
                }
            }
        }

        @Override
        public int read(ByteBuffer target, long position) throws IOException {
            synchronized (CrashFs.this) {
                requireOpen();
                observe(DiskOperation.READ, path);
                long available = Math.max(0, file.size() - position);
                byte[] bytes = new byte[(int) Math.min(available, target.remaining())];
                if (bytes.length > 0) {
                    file.readInto(bytes, (int) position);
                    target.put(bytes);
                }
                return bytes.length;
            }
        }

        @Override
        public void force() throws IOException {
            synchronized (CrashFs.this) {
                requireOpen();
                change(
                        DiskOperation.FORCE,
                        path,
                        () -> {
                            if (!ignoresForce) {
                                file.force();
                            }
                        },
                        () -> file.failForce(random));
            }
        }

        @Override
        public void dropPageCache() {
            synchronized (CrashFs.this) {
                counts.merge(DiskOperation.UNCACHE, 1L, Long::sum);
            }
        }

        @Override
        public long size() throws IOException {
            synchronized (CrashFs.this) {
                requireOpen();
                return file.size();
            }
        }

        @Override
        public void truncate(long size) throws IOException {
            synchronized (CrashFs.this) {
                requireOpen();
                change(
                        DiskOperation.TRUNCATE,
                        path,
                        () -> file.truncate(operations, (int) Math.min(size, file.size())));
            }
        }

        @Override
        public void close() {
            synchronized (CrashFs.this) {
                if (open) {
                    open = false;
                    openHandles--;
                }
            }
        }

        private void put(int position, byte[] bytes) {
            if (bytes.length > 0) {
                bytesWritten += bytes.length;
                file.write(operations, position, bytes);
            }
        }

        private int writableBytes(Path path, int position, int length) {
            long growth = Math.max(0, (long) position + length - file.size());
            if (fullPath != null && path.startsWith(fullPath)) {
                return (int) Math.max(0, length - growth);
            }
            if (limitBytes == Long.MAX_VALUE) {
                return length;
            }
            long missing = Math.max(0, growth - Math.max(0, limitBytes - usedBytes()));
            return (int) Math.max(0, length - missing);
        }

        private void requireOpen() throws IOException {
            requirePower();
            if (!open) {
                throw new ClosedChannelException();
            }
        }
    }
}
