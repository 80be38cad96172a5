package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;

/** A conditional append was not written, because its partition does not end at the expected offset. */
public final class EndOffsetMismatchException extends BalsaException {
    private static final long serialVersionUID = 1L;

    private final long endOffset;

    public EndOffsetMismatchException(String message, long endOffset) {
        super("END_OFFSET_MISMATCH", message, false, true, null);
        this.endOffset = endOffset;
    }

    /** Returns the offset after the partition's last committed record, at some moment during the append. */
    public long endOffset() {
        return endOffset;
    }
}
