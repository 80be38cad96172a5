package dev.balsa.log.segment;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The partly filled last blocks of the segments that were most recently written with direct I/O. The next such write
 * has to repeat that block, and would otherwise read it from the disk. Thread-safe.
 */
final class LastBlocks {
    private final int maxBlocks;
    /** Least recently written first. */
    private final SequencedMap<SegmentOutput, byte[]> blocks = new LinkedHashMap<>();

    LastBlocks(int maxBlocks) {
        this.maxBlocks = maxBlocks;
    }

    /** @param block without its padding */
    synchronized void put(SegmentOutput segment, byte[] block) {
        blocks.putLast(segment, block);
        if (blocks.size() > maxBlocks) {
            blocks.pollFirstEntry();
        }
    }

    synchronized byte @Nullable [] get(SegmentOutput segment) {
        return blocks.get(segment);
    }

    synchronized void remove(SegmentOutput segment) {
        blocks.remove(segment);
    }
}
