package dev.balsa.common.record;

import java.nio.ByteBuffer;

/**
 * The idempotent-producer fields of a batch.
 *
 * @param producerId -1 without idempotence
 * @param producerEpoch -1 without idempotence
 * @param baseSequence sequence number of the first record, -1 without idempotence; wraps from 2^31-1 to 0
 */
public record ProducerStamp(long producerId, short producerEpoch, int baseSequence, boolean transactional) {
    /** A non-idempotent producer. */
    public static final ProducerStamp NONE = new ProducerStamp(-1, (short) -1, -1, false);

    public ProducerStamp {
        boolean none = producerId == -1 && producerEpoch == -1 && baseSequence == -1 && !transactional;
        boolean idempotent = producerId >= 0 && producerEpoch >= 0 && baseSequence >= 0;
        if (!none && !idempotent) {
            throw new IllegalArgumentException("producer id " + producerId + ", epoch " + producerEpoch
                    + " and sequence " + baseSequence + " are inconsistent");
        }
    }

    /** The sequence number {@code count} after {@code sequence}, with wrap-around from 2^31-1 to 0. */
    public static int sequenceAfter(int sequence, int count) {
        return (int) (((long) sequence + count) & Integer.MAX_VALUE);
    }

    void writeTo(ByteBuffer bytes, int start) {
        bytes.putLong(start + BatchLayout.PRODUCER_ID, producerId);
        bytes.putShort(start + BatchLayout.PRODUCER_EPOCH, producerEpoch);
        bytes.putInt(start + BatchLayout.BASE_SEQUENCE, baseSequence);
    }
}
