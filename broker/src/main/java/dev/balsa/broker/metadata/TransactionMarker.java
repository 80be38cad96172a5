package dev.balsa.broker.metadata;

/**
 * Ends a transaction at one participant. A participant receives the markers of a transactional id in order: the next is
 * sent only after it has confirmed the previous one. Duplicates may arrive at any later time, and a marker may arrive
 * for a transaction that wrote nothing there.
 *
 * @param transactionNumber positive; increases with each transaction of the producer id, with gaps
 * @param fencesEpoch whether no later transaction uses {@code producerEpoch}
 */
public record TransactionMarker(
        long producerId, short producerEpoch, long transactionNumber, boolean isCommit, boolean fencesEpoch) {}
