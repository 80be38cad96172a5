package dev.balsa.log.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Classifies every block of one journal file and groups the blocks into frames. */
final class FileScan {
    /** Valid and of the file's current generation. */
    static final byte INTACT = 1;
    /** Valid but of an earlier generation, or unused since preallocation. */
    static final byte STALE = 2;
    /** Invalid or missing. */
    static final byte CORRUPT = 3;

    /** 128 KiB, so that a chunk stays in the CPU cache while it is checked. */
    private static final int CHUNK_BLOCKS = 32;

    private final JournalFile file;
    private final byte[] kinds;
    private final List<ScannedFrame> frames;

    private FileScan(JournalFile file, byte[] kinds, List<ScannedFrame> frames) {
        this.file = file;
        this.kinds = kinds;
        this.frames = frames;
    }

    JournalFile file() {
        return file;
    }

    /** Ordered by position, and hence by LSN. */
    List<ScannedFrame> frames() {
        return frames;
    }

    int blockCount() {
        return kinds.length;
    }

    byte kind(int block) {
        return kinds[block];
    }

    boolean isUnused() {
        return frames.isEmpty();
    }

    static FileScan read(JournalFile file, long owner, ByteBuffer chunk) throws IOException {
        return new BlockScanner(file, owner).read(chunk);
    }

    /** Allocates a reusable buffer for {@link #read}, sized for {@code fileBlocks} but usable for any file. */
    static ByteBuffer allocateChunk(int fileBlocks) {
        return ByteBuffer.allocateDirect(Math.clamp(fileBlocks, 1, CHUNK_BLOCKS) * JournalBlock.BYTES);
    }

    private static final class BlockScanner {
        private final JournalFile file;
        private final long owner;
        private byte[] kinds;
        private int blockCount;

        private final List<JournalBlock.FrameHeader> headers = new ArrayList<>();
        private final List<Integer> firstBlocks = new ArrayList<>();

        BlockScanner(JournalFile file, long owner) {
            this.file = file;
            this.owner = owner;
            // A file is complete before it is named, so an empty one has lost its blocks.
            this.blockCount = Math.max(1, file.blockCount());
            this.kinds = new byte[blockCount];
            Arrays.fill(kinds, CORRUPT);
        }

        FileScan read(ByteBuffer chunk) throws IOException {
            int block = 0;
            while (block < file.blockCount()) {
                chunk.clear();
                int count = file.read(block, chunk);
                if (count == 0) {
                    break;
                }
                for (int i = 0; i < count; i++) {
                    classifyBlock(chunk, i * JournalBlock.BYTES, block + i);
                }
                block += count;
            }
            return new FileScan(file, kinds, frames());
        }

        private void classifyBlock(ByteBuffer chunk, int at, int block) throws IOException {
            if (!JournalBlock.isValid(chunk, at, owner, block)) {
                return;
            }
            int format = JournalBlock.format(chunk, at);
            if (format != JournalBlock.FORMAT) {
                throw new IOException(file.path() + " has journal format " + format
                        + ", but this version of Balsa reads only " + JournalBlock.FORMAT
                        + "; run the version that wrote it");
            }
            expectBlocks(JournalBlock.fileBlocks(chunk, at));
            long generation = JournalBlock.generation(chunk, at);
            if (generation < file.generation()) {
                kinds[block] = STALE;
            } else if (generation == file.generation()) {
                addBlock(JournalBlock.frame(chunk, at), block, block - JournalBlock.blockInFrame(chunk, at));
            }
        }

        private void addBlock(JournalBlock.FrameHeader header, int block, int firstBlock) {
            int last = headers.size() - 1;
            boolean continuesFrame = last >= 0
                    && firstBlocks.get(last) == firstBlock
                    && headers.get(last).equals(header);
            boolean startsFrame = !continuesFrame
                    && (last < 0
                            || (firstBlock
                                            >= firstBlocks.get(last)
                                                    + headers.get(last).blockCount()
                                    && header.lsn() > headers.get(last).lsn()));
            boolean fits = firstBlock >= 0
                    && header.blockCount() > 0
                    && block - firstBlock < header.blockCount()
                    && firstBlock + (long) header.blockCount() <= blockCount;
            if (!fits || !(continuesFrame || startsFrame)) {
                return;
            }
            kinds[block] = INTACT;
            if (startsFrame) {
                headers.add(header);
                firstBlocks.add(firstBlock);
            }
        }

        private void expectBlocks(int claimed) {
            if (claimed > blockCount) {
                kinds = Arrays.copyOf(kinds, claimed);
                Arrays.fill(kinds, blockCount, claimed, CORRUPT);
                blockCount = claimed;
            }
        }

        private List<ScannedFrame> frames() {
            List<ScannedFrame> frames = new ArrayList<>(headers.size());
            for (int i = 0; i < headers.size(); i++) {
                int intact = 0;
                int stale = 0;
                for (int b = firstBlocks.get(i);
                        b < firstBlocks.get(i) + headers.get(i).blockCount();
                        b++) {
                    intact += kinds[b] == INTACT ? 1 : 0;
                    stale += kinds[b] == STALE ? 1 : 0;
                }
                frames.add(new ScannedFrame(file, firstBlocks.get(i), headers.get(i), intact, stale));
            }
            return frames;
        }
    }
}
