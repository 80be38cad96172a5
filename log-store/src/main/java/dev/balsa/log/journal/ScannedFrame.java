package dev.balsa.log.journal;

/**
 * A frame of which at least one block was found.
 *
 * @param firstBlock its first block, readable or not
 * @param header the frame header repeated in its blocks
 * @param intactBlocks blocks that are exactly as written
 * @param staleBlocks blocks in its extent that hold valid older content
 */
record ScannedFrame(
        JournalFile file, int firstBlock, JournalBlock.FrameHeader header, int intactBlocks, int staleBlocks) {
    long lsn() {
        return header.lsn();
    }

    int endBlock() {
        return firstBlock + header.blockCount();
    }

    boolean isComplete() {
        return intactBlocks == header.blockCount();
    }

    /** Whether the write was incomplete, leaving some blocks with their previous content. */
    boolean isTorn() {
        return staleBlocks > 0;
    }

    boolean isSeal() {
        return (header.flags() & JournalBlock.SEAL) != 0;
    }

    /** Whether recovery wrote the frame; such frames take effect only with a seal. */
    boolean isFromRecovery() {
        return (header.flags() & (JournalBlock.SEAL | JournalBlock.REWRITTEN)) != 0;
    }

    boolean isCatalog() {
        return (header.flags() & JournalBlock.CATALOG) != 0;
    }
}
