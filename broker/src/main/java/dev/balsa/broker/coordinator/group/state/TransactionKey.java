package dev.balsa.broker.coordinator.group.state;

/**
 * Identifies a transaction.
 *
 * @param number assigned by the transaction coordinator; increases with each transaction of the producer
 */
public record TransactionKey(long producerId, long number) implements Comparable<TransactionKey> {
    @Override
    public int compareTo(TransactionKey other) {
        int byProducer = Long.compare(producerId, other.producerId);
        return byProducer == 0 ? Long.compare(number, other.number) : byProducer;
    }
}
