package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.replication.statemachine.Request;
import java.util.OptionalLong;

/** A request to the transaction coordinator with its pending response. */
final class TransactionCommand extends Request<TransactionReply> {
    final TransactionRequest request;
    final OptionalLong spareProducerId;

    TransactionCommand(TransactionRequest request, OptionalLong spareProducerId, int sizeBytes, long deadlineNanos) {
        this(request, FairShares.ANONYMOUS, spareProducerId, sizeBytes, deadlineNanos);
    }

    TransactionCommand(
            TransactionRequest request, String owner, OptionalLong spareProducerId, int sizeBytes, long deadlineNanos) {
        super(owner, sizeBytes, deadlineNanos);
        this.request = request;
        this.spareProducerId = spareProducerId;
    }
}
