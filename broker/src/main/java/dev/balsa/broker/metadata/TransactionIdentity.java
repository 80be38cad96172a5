package dev.balsa.broker.metadata;

/**
 * Names a transaction as its producer does. The producer id and epoch belong to one transaction (KIP-890), unless the
 * producer ends its transactions without a new epoch, as in version 1 of Kafka's protocol.
 *
 * @param transactionalId may be untrusted input, so print it only through {@link #toString}
 */
public record TransactionIdentity(String transactionalId, long producerId, short producerEpoch) {
    @Override
    public String toString() {
        return "transaction " + TopicName.quoted(transactionalId) + " (producer id " + producerId + ", epoch "
                + producerEpoch + ")";
    }
}
