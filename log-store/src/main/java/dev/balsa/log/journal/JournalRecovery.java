package dev.balsa.log.journal;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Opens a journal in two phases. First it is scanned, classified and replayed any number of times, without changing the
 * disk. Then {@link #resume} makes the replayed frames durable and returns the writable journal.
 */
public final class JournalRecovery implements AutoCloseable {
    /** Receives the records in order. */
    @FunctionalInterface
    public interface RecordConsumer {
        void accept(long lsn, JournalRecord record) throws IOException;
    }

    /** Lets the consumer flush the records it has buffered. */
    @FunctionalInterface
    public interface ChunkCallback {
        void run() throws IOException;
    }

    private static final long[] NO_GROUPS = {};

    private final FileIo io;
    private final Path directory;
    private final JournalSettings settings;
    private final long owner;
    private final JournalImage image;
    private final JournalScanResult scanResult;
    private final ParallelIo threads;
    private boolean resumed;

    private JournalRecovery(
            FileIo io,
            Path directory,
            JournalSettings settings,
            long owner,
            JournalImage image,
            JournalScanResult scanResult,
            ParallelIo threads) {
        this.io = io;
        this.directory = directory;
        this.settings = settings;
        this.owner = owner;
        this.image = image;
        this.scanResult = scanResult;
        this.threads = threads;
    }

    /**
     * Scans and classifies all files.
     *
     * @param owner the journal's id, stored in every block
     * @param threads reads files, and later frames, in parallel
     * @throws CorruptJournalException if possibly acknowledged data is missing
     */
    public static JournalRecovery open(
            FileIo io, Path directory, JournalSettings settings, long owner, ParallelIo threads) throws IOException {
        io.createDirectories(directory);
        JournalImage image = JournalImage.open(io, directory, owner, threads);
        try {
            JournalScanResult scanResult = image.classify();
            if (scanResult instanceof JournalScanResult.Corrupt corrupt && !mayBeSuperseded(corrupt)) {
                throw new CorruptJournalException(directory, corrupt.corruption());
            }
            return new JournalRecovery(io, directory, settings, owner, image, scanResult, threads);
        } catch (CorruptEntryException e) {
            image.close();
            throw new CorruptJournalException(directory, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            image.close();
            throw e;
        }
    }

    /** A loss can be harmless only if a later frame bounds it and the affected groups are known. */
    private static boolean mayBeSuperseded(JournalScanResult.Corrupt corrupt) {
        return corrupt.corruption().stream()
                .allMatch(corruption -> corruption.groups() != null && corruption.lastLsn() <= corrupt.provenLsn());
    }

    /**
     * The lost frames. The caller must check that later records supersede them for every affected group, and otherwise
     * throw {@link #corruptionError}.
     */
    public List<JournalCorruption> corruption() {
        return scanResult.corruption();
    }

    /** Creates the exception for lost frames that are still needed. */
    public CorruptJournalException corruptionError() {
        return new CorruptJournalException(directory, corruption());
    }

    /** Whether the journal has never held a frame. */
    public boolean isUnused() {
        return image.isUnused();
    }

    /** Whether the last write before the crash was torn. */
    public boolean isTorn() {
        return scanResult instanceof JournalScanResult.Torn;
    }

    public int frameCount() {
        return scanResult.frames().size();
    }

    /** Replays only the frames with catalog records. */
    public void replayCatalog(RecordConsumer consumer) throws IOException {
        for (ScannedFrame frame : scanResult.frames()) {
            if (frame.isCatalog()) {
                accept(frame, records(frame), consumer);
            }
        }
    }

    /**
     * Replays all records in order.
     *
     * @param maxBytes chunk size, which bounds memory use; a chunk has at least one frame
     * @param afterChunk runs after each chunk
     */
    public void replay(long maxBytes, RecordConsumer consumer, ChunkCallback afterChunk) throws IOException {
        List<ScannedFrame> frames = scanResult.frames();
        int from = 0;
        while (from < frames.size()) {
            int to = from;
            long bytes = 0;
            do {
                bytes += frames.get(to++).header().bodyLength();
            } while (to < frames.size() && bytes + frames.get(to).header().bodyLength() <= maxBytes);
            List<ScannedFrame> part = frames.subList(from, to);
            List<List<JournalRecord>> records = threads.map(part, this::records);
            for (int i = 0; i < part.size(); i++) {
                accept(part.get(i), records.get(i), consumer);
            }
            afterChunk.run();
            from = to;
        }
    }

    private List<JournalRecord> records(ScannedFrame frame) throws IOException {
        try {
            return image.records(frame);
        } catch (CorruptEntryException e) {
            throw new CorruptJournalException(
                    directory, frame.file() + ", frame " + frame.lsn() + ": " + e.getMessage());
        }
    }

    private static void accept(ScannedFrame frame, List<JournalRecord> records, RecordConsumer consumer)
            throws IOException {
        for (JournalRecord record : records) {
            consumer.accept(frame.lsn(), record);
        }
    }

    /** Creates the exception for readable but inconsistent records. */
    public CorruptJournalException inconsistency(String detail) {
        return new CorruptJournalException(directory, detail);
    }

    /**
     * Rewrites every frame not proven durable into a fresh file, fsyncs, seals and fsyncs again. Replayed data must not
     * be acknowledged earlier, since it may exist only in the page cache.
     *
     * @param journals those of the disk that have yet to be resumed, including this one. They share its free space
     */
    public Journal resume(int journals) throws IOException {
        removeUnfinished();
        Set<JournalFile> needed = new HashSet<>();
        long nextGeneration = 1;
        for (JournalFile file : image.files()) {
            nextGeneration = Math.max(nextGeneration, file.generation() + 1);
        }
        JournalFiles files = new JournalFiles(
                io, directory, owner, settings.fileBytes() / JournalBlock.BYTES, settings.files(), nextGeneration);
        JournalFile previous = null;
        for (ScannedFrame frame : scanResult.frames()) {
            if (frame.file() != previous) {
                previous = frame.file();
                needed.add(previous);
                files.addLive(previous, frame.lsn());
            }
        }
        // The checkpoint that frees a file may itself exist only in the page cache, so until the seal is durable only
        // empty files are reused. Expendable files without live frames are reused too, or a crash loop during startup
        // would fill the disk with them.
        List<JournalFile> unneeded = new ArrayList<>();
        for (JournalFile file : image.files()) {
            if (!needed.contains(file)
                    && (image.isUnused(file) || scanResult.expendable().contains(file))) {
                files.addRecycled(file);
            } else if (!needed.contains(file)) {
                unneeded.add(file);
            }
        }
        files.prepareRecycled();
        Journal journal = begin(files, journals);
        unneeded.forEach(files::addRecycled);
        if (files.hasSurplus()) {
            // Delete the surplus now, or a crash loop would leak one file per start.
            files.prepareRecycled();
        }
        resumed = true;
        return journal;
    }

    private Journal begin(JournalFiles files, int journals) throws IOException {
        FrameWriter writer = new FrameWriter(io, owner, settings.stagingBytes());
        boolean done = false;
        try {
            Journal journal = rewrite(files, writer, journals);
            done = true;
            return journal;
        } finally {
            if (!done) {
                writer.close();
            }
        }
    }

    private Journal rewrite(JournalFiles files, FrameWriter writer, int journals) throws IOException {
        List<ScannedFrame> unproven = new ArrayList<>();
        for (ScannedFrame frame : scanResult.frames()) {
            if (frame.lsn() > scanResult.provenLsn() && !frame.isSeal()) {
                unproven.add(frame);
            }
        }
        long lsn = unproven.isEmpty()
                ? scanResult.provenLsn() + 1
                : unproven.getFirst().lsn();
        int unprovenBlocks =
                unproven.stream().mapToInt(frame -> frame.header().blockCount()).sum();
        JournalFile fresh = files.take(lsn, unprovenBlocks + 1, journals);
        int block = 0;
        long[] groups = NO_GROUPS;
        for (ScannedFrame frame : unproven) {
            byte[] body = image.body(frame);
            long[] own = RecordCodec.decodeGroups(ByteBuffer.wrap(body), true);
            groups = own == null ? groups : own;
            int flags = JournalBlock.REWRITTEN | (frame.header().flags() & JournalBlock.CATALOG);
            block = write(writer, fresh, block, lsn++, scanResult.provenLsn(), flags, body);
        }
        if (!unproven.isEmpty()) {
            writer.force();
        }
        boolean oneBlock = RecordCodec.groupsSize(0, groups.length) <= JournalBlock.PAYLOAD_BYTES;
        byte[] seal = RecordCodec.encodeGroups(NO_GROUPS, oneBlock ? groups : NO_GROUPS);
        block = write(writer, fresh, block, lsn, lsn - 1, JournalBlock.SEAL, seal);
        writer.force();
        return new Journal(files, writer, fresh, block, lsn + 1, NO_GROUPS);
    }

    private static int write(
            FrameWriter writer, JournalFile file, int block, long lsn, long durableLsn, int flags, byte[] body)
            throws IOException {
        int blocks = JournalBlock.blocksFor(body.length);

        writer.begin(
                file,
                block,
                new JournalBlock.FrameHeader(file.generation(), lsn, durableLsn, blocks, body.length, flags));
        writer.put(body, 0, body.length);
        writer.end();
        return block + blocks;
    }

    private void removeUnfinished() throws IOException {
        for (String name : io.list(directory)) {
            if (name.endsWith(FilePreallocation.SUFFIX)) {
                io.delete(directory.resolve(name));
            }
        }
    }

    /** Closes the files unless {@link #resume} has transferred them to the journal. */
    @Override
    public void close() throws IOException {
        if (!resumed) {
            image.close();
        }
    }
}
