package dev.balsa.log.journal;

import dev.balsa.log.io.DiskFull;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The files of a journal: live files, the current one last, and spares. A spare is named after a new generation, and
 * its name is durable before its first frame is written.
 *
 * <p>The journal thread calls {@link #take}; the background thread calls {@link #prepareRecycled},
 * {@link #preallocateStep} and {@link #release}.
 */
final class JournalFiles {
    /** A large file has 1/n of a regular one beyond its first frame, for the frames that follow. */
    private static final int SLACK_DIVISOR = 4;

    private record Live(JournalFile file, long firstLsn) {}

    private final FileIo io;
    private final Path directory;
    private final long owner;
    private final int blocksPerFile;
    private final int targetCount;

    private final Deque<Live> live = new ArrayDeque<>();
    private final Deque<JournalFile> spares = new ArrayDeque<>();
    private final Deque<JournalFile> recycled = new ArrayDeque<>();
    private @Nullable FilePreallocation preallocation;
    private long nextGeneration;
    private int beingPrepared;

    JournalFiles(FileIo io, Path directory, long owner, int blocksPerFile, int targetCount, long nextGeneration) {
        this.io = io;
        this.directory = directory;
        this.owner = owner;
        this.blocksPerFile = blocksPerFile;
        this.targetCount = targetCount;
        this.nextGeneration = nextGeneration;
    }

    int blocksPerFile() {
        return blocksPerFile;
    }

    /** Registers a file that holds live frames. */
    synchronized void addLive(JournalFile file, long firstLsn) {
        live.addLast(new Live(file, firstLsn));
    }

    /** Registers an unneeded file found at startup. */
    synchronized void addRecycled(JournalFile file) {
        recycled.addLast(file);
    }

    /** Whether the configured number of files exists. */
    synchronized boolean isComplete() {
        return total() >= targetCount;
    }

    /** Whether more files exist than configured. */
    synchronized boolean hasSurplus() {
        return total() > targetCount;
    }

    /**
     * Returns the next file to write, starting at {@code firstLsn}. Creates one synchronously if there is no spare, or
     * if a spare has fewer than {@code minBlocks}.
     */
    JournalFile take(long firstLsn, int minBlocks) throws IOException {
        return take(firstLsn, minBlocks, 1);
    }

    /** @param journals those that need a file from the same disk now, including this one */
    JournalFile take(long firstLsn, int minBlocks, int journals) throws IOException {
        JournalFile file = minBlocks > blocksPerFile ? createLarge(minBlocks) : takeSpare();
        if (file == null) {
            file = createExtra(minBlocks, journals);
        }
        addLive(file, firstLsn);
        return file;
    }

    /**
     * Creates a regular file, or a smaller one on a full disk. Every start uses up a file, so restarts in quick
     * succession can leave no spare, and the disk's reserve can be smaller than a file.
     */
    private JournalFile createExtra(int minBlocks, int journals) throws IOException {
        try {
            return create(
                    "extra",
                    journals == 1 ? blocksPerFile : affordableBlocks(minBlocks, journals),
                    this::allocateGeneration);
        } catch (IOException e) {
            if (!DiskFull.isCauseOf(e)) {
                throw e;
            }
            return create("extra", affordableBlocks(minBlocks, journals), this::allocateGeneration);
        }
    }

    /** The other half of the free space is for the checkpoints that free the older files. */
    private int affordableBlocks(int minBlocks, int journals) throws IOException {
        return Math.clamp(io.usableBytes(directory) / 2 / journals / JournalBlock.BYTES, minBlocks, blocksPerFile);
    }

    /**
     * A large file replaces a spare and inherits its generation, so that the later spares stay usable. On a full disk
     * it takes the space of further spares.
     */
    private JournalFile createLarge(int minBlocks) throws IOException {
        for (boolean mayGrow = !isComplete(); ; mayGrow = false) {
            JournalFile spare = takeSpare();
            // Counts the file meanwhile, or the background thread would create another.
            addBeingPrepared(1);
            if (spare != null && mayGrow) {
                moveToEnd(spare);
            } else if (spare != null) {
                spare.handle().close();
                io.delete(spare.path());
                io.syncDirectory(directory);
            }
            try {
                return create(
                        "extra",
                        minBlocks + blocksPerFile / SLACK_DIVISOR,
                        spare == null ? this::allocateGeneration : spare::generation);
            } catch (IOException e) {
                if (!DiskFull.isCauseOf(e) || spareCount() == 0) {
                    throw e;
                }
            } finally {
                addBeingPrepared(-1);
            }
        }
    }

    /** Keeps a spare under a new generation, since a journal that is still growing would have to create it again. */
    private void moveToEnd(JournalFile spare) throws IOException {
        long generation = allocateGeneration();
        Path path = directory.resolve(JournalFile.name(generation));
        io.rename(spare.path(), path);
        io.syncDirectory(directory);
        synchronized (this) {
            spares.addLast(new JournalFile(path, spare.handle(), generation, spare.blockCount()));
        }
    }

    private synchronized void addBeingPrepared(int count) {
        beingPrepared += count;
    }

    private synchronized @Nullable JournalFile takeSpare() {
        Live current = live.peekLast();
        while (true) {
            JournalFile spare = spares.pollFirst();
            if (spare == null
                    || current == null
                    || spare.generation() > current.file().generation()) {
                return spare;
            }
            // Older than a synchronously created file in use. Rename it again, since generation order is frame order.
            recycled.addLast(spare);
        }
    }

    private JournalFile create(String purpose, int blocks, LongSupplier generation) throws IOException {
        FilePreallocation pending = new FilePreallocation(io, directory, purpose, owner, blocks);
        boolean done = false;
        try {
            while (!pending.isComplete()) {
                pending.step();
            }
            JournalFile file = pending.finish(generation.getAsLong());
            done = true;
            return file;
        } finally {
            if (!done) {
                pending.abort();
            }
        }
    }

    private synchronized long allocateGeneration() {
        return nextGeneration++;
    }

    /** Releases every file whose frames all precede {@code liveLsn}; returns whether there was one. */
    synchronized boolean release(long liveLsn) {
        boolean any = false;
        while (live.size() > 1) {
            Iterator<Live> oldest = live.iterator();
            Live first = oldest.next();
            if (oldest.next().firstLsn() > liveLsn) {
                break;
            }
            live.removeFirst();
            recycled.addLast(first.file());
            any = true;
        }
        return any;
    }

    /** Renames reusable files and deletes surplus ones. */
    boolean prepareRecycled() throws IOException {
        List<JournalFile> ready = new ArrayList<>();
        List<JournalFile> surplus = new ArrayList<>();
        synchronized (this) {
            int total = total();
            for (JournalFile file = recycled.pollFirst(); file != null; file = recycled.pollFirst()) {
                if (file.blockCount() != blocksPerFile || total > targetCount) {
                    surplus.add(file);
                    total--;
                } else {
                    ready.add(file);
                    beingPrepared++;
                }
            }
        }
        if (ready.isEmpty() && surplus.isEmpty()) {
            return false;
        }
        List<JournalFile> renamed = new ArrayList<>();
        boolean done = false;
        try {
            for (JournalFile file : ready) {
                long generation = allocateGeneration();
                Path path = directory.resolve(JournalFile.name(generation));
                io.rename(file.path(), path);
                renamed.add(new JournalFile(path, file.handle(), generation, file.blockCount()));
            }
            while (!surplus.isEmpty()) {
                io.delete(surplus.getFirst().path());
                surplus.removeFirst().handle().close();
            }
            io.syncDirectory(directory);
            done = true;
        } finally {
            finishRecycling(ready, renamed, surplus, done);
        }
        return true;
    }

    /** Requeues all files after a failure; on a full disk even a rename can fail. */
    private synchronized void finishRecycling(
            List<JournalFile> ready, List<JournalFile> renamed, List<JournalFile> surplus, boolean done) {
        beingPrepared -= ready.size();
        if (done) {
            spares.addAll(renamed);
        } else {
            recycled.addAll(renamed);
            recycled.addAll(ready.subList(renamed.size(), ready.size()));
            recycled.addAll(surplus);
        }
    }

    /** Background thread only. */
    synchronized boolean needsMoreFiles() {
        return preallocation != null || total() < targetCount;
    }

    /** Background thread only. */
    boolean isPreallocating() {
        return preallocation != null;
    }

    /** Runs one bounded preallocation step; returns the bytes written. */
    long preallocateStep() throws IOException {
        if (preallocation == null) {
            preallocation = new FilePreallocation(io, directory, "spare", owner, blocksPerFile);
        }
        long bytes = preallocation.step();
        if (preallocation.isComplete()) {
            JournalFile file = preallocation.finish(allocateGeneration());
            preallocation = null;
            synchronized (this) {
                spares.addLast(file);
            }
        }
        return bytes;
    }

    /** Deletes a partly preallocated file. Background thread only. */
    boolean abortPreallocation() throws IOException {
        FilePreallocation pending = preallocation;
        preallocation = null;
        if (pending != null) {
            pending.abort();
        }
        return pending != null;
    }

    private int total() {
        return live.size() + spares.size() + recycled.size() + beingPrepared;
    }

    /**
     * Fails if a live file was deleted. Its open handle would keep accepting writes and fsyncs, which a restart loses.
     */
    void requireLiveFiles() throws IOException {
        for (Live file : liveFiles()) {
            // A file that was released meanwhile may have been renamed.
            if (!io.exists(file.file().path()) && liveFiles().contains(file)) {
                throw new IOException(file.file().path() + " was deleted or moved while the broker was running");
            }
        }
    }

    private synchronized List<Live> liveFiles() {
        return List.copyOf(live);
    }

    /** Files with frames that are needed, the current one included. */
    synchronized int liveCount() {
        return live.size();
    }

    synchronized int spareCount() {
        return spares.size();
    }

    int targetCount() {
        return targetCount;
    }

    /** First frame of the current file. */
    synchronized long currentFirstLsn() {
        Live current = live.peekLast();
        return current == null ? 0 : current.firstLsn();
    }

    void close() throws IOException {
        abortPreallocation();
        List<JournalFile> all = new ArrayList<>();
        synchronized (this) {
            live.forEach(one -> all.add(one.file()));
            all.addAll(spares);
            all.addAll(recycled);
            live.clear();
            spares.clear();
            recycled.clear();
        }
        for (JournalFile file : all) {
            file.handle().close();
        }
    }
}
