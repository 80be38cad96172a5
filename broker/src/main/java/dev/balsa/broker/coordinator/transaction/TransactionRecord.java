package dev.balsa.broker.coordinator.transaction;

/** A record of the transactions topic. */
sealed interface TransactionRecord {
    /** The transactional id. */
    String name();

    /** Replaces the whole state of a transactional id. */
    record Stored(TransactionalId id) implements TransactionRecord {
        @Override
        public String name() {
            return id.name();
        }
    }

    record Removed(String name) implements TransactionRecord {}
}
