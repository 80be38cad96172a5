package dev.balsa.broker.metadata;

/** A producer id with one of its epochs. */
public record ProducerEpoch(long producerId, short epoch) {
    /** The highest epoch given to a producer. The one above is left for timeouts, which have no new id at hand. */
    public static final short MAX_USABLE = Short.MAX_VALUE - 1;

    public static ProducerEpoch of(TransactionIdentity transaction) {
        return new ProducerEpoch(transaction.producerId(), transaction.producerEpoch());
    }

    public boolean isUsable() {
        return epoch <= MAX_USABLE;
    }

    /** Requires a usable epoch. */
    public ProducerEpoch next() {
        return new ProducerEpoch(producerId, (short) (epoch + 1));
    }
}
