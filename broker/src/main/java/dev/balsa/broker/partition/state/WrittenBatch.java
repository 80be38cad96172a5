package dev.balsa.broker.partition.state;

/**
 * The metadata of an appended idempotent batch, as needed to detect and acknowledge a duplicate.
 *
 * @param index Raft index of its entry
 * @param term Raft term of its entry
 */
public record WrittenBatch(
        int baseSequence, int lastSequence, long baseOffset, long appendTimeMs, long index, int term) {
    public WrittenBatch {
        if (baseSequence < 0 || lastSequence < 0) {
            throw new IllegalArgumentException("sequences " + baseSequence + " to " + lastSequence);
        }
    }

    public long lastOffset() {
        return baseOffset + recordCount() - 1;
    }

    private int recordCount() {
        // Sequences wrap from 2^31-1 to 0, so subtract modulo 2^31.
        return ((lastSequence - baseSequence) & Integer.MAX_VALUE) + 1;
    }
}
