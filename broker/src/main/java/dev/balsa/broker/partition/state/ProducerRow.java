package dev.balsa.broker.partition.state;

/** Producer state of one partition, as a row of the state store. A producer has at most one row of each type. */
public sealed interface ProducerRow permits ProducerState, TransactionState {
    /** The {@linkplain StateRow#tag tag} of these rows. */
    int TAG = 1;

    long producerId();

    /** The Raft index of the entry that last changed the row. */
    long index();

    /** The append time of that entry. */
    long appendTimeMs();

    byte[] encode();

    /** An estimate of the heap that the row and its map entry take. */
    int sizeBytes();

    /** Distinguishes the row from all others of the partition. Negative for a {@link TransactionState}. */
    default long key() {
        return this instanceof TransactionState ? transactionKey(producerId()) : producerId();
    }

    /** Maps a producer id to the key of its transactions, and back. */
    static long transactionKey(long producerId) {
        return ~producerId;
    }

    default StateRow toRow() {
        return new StateRow(TAG, key(), this::encode);
    }

    /** @throws IllegalArgumentException if the row is malformed */
    static ProducerRow of(StateRow row) {
        return row.key() < 0 ? TransactionState.decode(row.value()) : ProducerState.decode(row.value());
    }
}
