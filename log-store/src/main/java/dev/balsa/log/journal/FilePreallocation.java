package dev.balsa.log.journal;

import dev.balsa.log.io.FileHandle;
import dev.balsa.log.io.FileIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Preallocates a journal file incrementally. Every block is written once, because only overwrites are cheap to fsync.
 * Blocks get a generation 0 header, so that a block zeroed later is detected as corrupt. The file receives its final
 * name only when complete.
 */
final class FilePreallocation {
    static final String SUFFIX = ".unfinished";

    private static final int STEP_BYTES = 1 << 20;

    private final FileIo io;
    private final Path directory;
    private final long owner;
    private final int blockCount;
    private final Path unfinished;
    private final FileHandle handle;
    private final ByteBuffer blanks;
    private int written;

    FilePreallocation(FileIo io, Path directory, String purpose, long owner, int blockCount) throws IOException {
        this.io = io;
        this.directory = directory;
        this.owner = owner;
        this.blockCount = blockCount;
        this.unfinished = directory.resolve(purpose + SUFFIX);
        io.delete(unfinished);
        this.handle = io.create(unfinished);
        this.blanks = ByteBuffer.allocateDirect(Math.min(STEP_BYTES, blockCount * JournalBlock.BYTES));
    }

    /** Writes the next chunk of blocks; returns the bytes written. */
    long step() throws IOException {
        int blocks = Math.min(blanks.capacity() / JournalBlock.BYTES, blockCount - written);
        for (int i = 0; i < blocks; i++) {
            JournalBlock.writeHeader(
                    blanks, i * JournalBlock.BYTES, owner, JournalBlock.FrameHeader.BLANK, blockCount, written + i, 0);
        }
        handle.write(blanks.slice(0, blocks * JournalBlock.BYTES), (long) written * JournalBlock.BYTES);
        written += blocks;
        return (long) blocks * JournalBlock.BYTES;
    }

    boolean isComplete() {
        return written == blockCount;
    }

    /** Makes the file and its name durable. */
    JournalFile finish(long generation) throws IOException {
        handle.force();
        Path path = directory.resolve(JournalFile.name(generation));
        io.rename(unfinished, path);
        io.syncDirectory(directory);
        return new JournalFile(path, handle, generation, blockCount);
    }

    void abort() throws IOException {
        handle.close();
        io.delete(unfinished);
    }
}
