package dev.balsa.broker.partition.state;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * What a partition's state lacks because a replica had to derive it again from a log whose first entries were deleted.
 * It is saved and sent with the state, so a copy of an incomplete state is known to be incomplete too.
 *
 * @param lastIndex the state does not reflect the entries up to this one; 0 if it is complete
 * @param isAccepted every replica was found to lack those entries, so no better state exists
 */
public record StateLoss(long lastIndex, boolean isAccepted) {
    public static final StateLoss NONE = new StateLoss(0, false);

    private static final int TAG = 4;
    private static final int ENCODED_BYTES = Long.BYTES + 1;

    /** Whether the state is incomplete, and another replica may have a better one. */
    public boolean isPending() {
        return lastIndex > 0 && !isAccepted;
    }

    /** @throws IllegalArgumentException if the row is malformed */
    static StateLoss of(SavedState saved) {
        return saved.table(TAG).findFirst().map(row -> decode(row.value())).orElse(NONE);
    }

    /** The row is its last index u64, and whether it is accepted u8. */
    List<StateRow> toRows() {
        return lastIndex == 0
                ? List.of()
                : List.of(StateRow.of(
                        TAG,
                        0,
                        ByteBuffer.allocate(ENCODED_BYTES)
                                .putLong(lastIndex)
                                .put((byte) (isAccepted ? 1 : 0))
                                .array()));
    }

    private static StateLoss decode(byte[] bytes) {
        if (bytes.length != ENCODED_BYTES) {
            throw new IllegalArgumentException("a state loss cannot have " + bytes.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(bytes);
        return new StateLoss(in.getLong(), in.get() != 0);
    }
}
