package dev.balsa.log.journal;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A read-only view of a journal for diagnostic tools. Reports corruption rather than failing to open. */
public final class JournalInspection implements AutoCloseable {
    private final JournalImage image;
    private final JournalScanResult scanResult;

    private JournalInspection(JournalImage image, JournalScanResult scanResult) {
        this.image = image;
        this.scanResult = scanResult;
    }

    /** Block counts of one file: intact (current generation), stale (valid older content) and corrupt. */
    public record FileContent(String name, int blocks, int frames, int intact, int stale, int corrupt) {}

    /**
     * A live frame.
     *
     * @param isProven whether a later frame proves that it was fsynced
     */
    public record Frame(
            String file, int firstBlock, int blocks, long lsn, long durableLsn, int flags, boolean isProven) {}

    /** Receives the live frames in order, each with its records. */
    @FunctionalInterface
    public interface FrameConsumer {
        void accept(Frame frame, List<JournalRecord> records) throws IOException;
    }

    /** @param owner the journal's id, stored in every block */
    public static JournalInspection open(FileIo io, Path directory, long owner) throws IOException {
        JournalImage image = JournalImage.open(io, directory, owner, ParallelIo.sequential());
        try {
            return new JournalInspection(image, image.classify());
        } catch (IOException | RuntimeException e) {
            image.close();
            throw e;
        }
    }

    public List<FileContent> files() {
        return image.contents();
    }

    /** Whether the journal has never held a frame. */
    public boolean isUnused() {
        return image.isUnused();
    }

    /** Whether the last write is torn; recovery will discard it. */
    public boolean isTorn() {
        return scanResult instanceof JournalScanResult.Torn;
    }

    /** Lost frames that may have been acknowledged; empty if healthy. */
    public List<JournalCorruption> corruption() {
        return scanResult.corruption();
    }

    public int frameCount() {
        return scanResult.frames().size();
    }

    /**
     * LSN of the last live frame, or 0. A later frame that the device acknowledged but lost entirely is undetectable,
     * because its blocks keep their previous content.
     */
    public long lastLsn() {
        return scanResult.endLsn() - 1;
    }

    /** Highest LSN that a later frame proves durable, or 0. */
    public long provenLsn() {
        return scanResult.provenLsn();
    }

    public void frames(FrameConsumer consumer) throws IOException {
        for (ScannedFrame frame : scanResult.frames()) {
            JournalBlock.FrameHeader header = frame.header();
            consumer.accept(
                    new Frame(
                            frame.file().toString(),
                            frame.firstBlock(),
                            header.blockCount(),
                            header.lsn(),
                            header.durableLsn(),
                            header.flags(),
                            header.lsn() <= scanResult.provenLsn()),
                    image.records(frame));
        }
    }

    @Override
    public void close() throws IOException {
        image.close();
    }
}
