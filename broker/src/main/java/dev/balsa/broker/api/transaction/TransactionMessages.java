package dev.balsa.broker.api.transaction;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.proto.v1.TransactionalProducer;

/** Maps the transaction messages that both client and peer RPCs use. */
public final class TransactionMessages {
    private TransactionMessages() {}

    /** @throws FailureException {@code INVALID_REQUEST} if the epoch is out of range */
    public static TransactionIdentity identity(TransactionalProducer message) throws FailureException {
        int epoch = message.getProducerEpoch();
        if (epoch < 0 || epoch > Short.MAX_VALUE) {
            throw FailureException.invalid("producer_epoch is " + epoch
                    + "; use that of the last InitTransactions or EndTransaction response");
        }
        return new TransactionIdentity(message.getTransactionalId(), message.getProducerId(), (short) epoch);
    }

    public static TransactionalProducer message(TransactionIdentity transaction) {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(transaction.transactionalId())
                .setProducerId(transaction.producerId())
                .setProducerEpoch(transaction.producerEpoch())
                .build();
    }
}
