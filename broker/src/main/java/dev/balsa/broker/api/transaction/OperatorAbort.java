package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.transaction.UnfinishedTransactions.Unfinished;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Aborts a transaction that an operator has found open in a partition. The partition gets its marker only after the
 * coordinator has aborted the whole transaction, or if it is an {@linkplain OrphanedTransactions orphan}.
 *
 * @param findUnfinished see {@link UnfinishedTransactions#find}
 * @param abortUnfinished see {@link UnfinishedTransactions#abort}
 */
record OperatorAbort(
        Function<Set<Long>, CompletableFuture<List<Unfinished>>> findUnfinished,
        Function<Unfinished, CompletableFuture<Boolean>> abortUnfinished) {

    /** Completes with false if the producer has no open transaction in the partition. */
    CompletableFuture<Boolean> run(PartitionReplica replica, long producerId, int epoch) {
        return findOpen(replica, producerId).thenCompose(found -> {
            if (found.isEmpty()) {
                return CompletableFuture.completedFuture(false);
            }
            OpenTransaction open = found.get();
            if (open.producerEpoch() != epoch) {
                return Futures.failed(
                        ErrorReason.PRODUCER_FENCED,
                        "the open transaction of producer id " + producerId + " has epoch " + open.producerEpoch()
                                + ", not " + epoch + "; describe the partition's producers again");
            }
            return preventCommit(replica, open)
                    .thenCompose(isPrevented -> isPrevented
                            ? replica.abortTransaction(open).thenApply(_ -> true)
                            : Futures.failed(decided(producerId)));
        });
    }

    private CompletableFuture<Boolean> preventCommit(PartitionReplica replica, OpenTransaction open) {
        var producer = new ProducerEpoch(open.producerId(), open.producerEpoch());
        return findUnfinished
                .apply(Set.of(open.producerId()))
                .thenCompose(known -> findOpen(replica, open.producerId()).thenCompose(after -> {
                    // Otherwise the coordinators may have forgotten it, or have named its successor of the same epoch.
                    if (!after.equals(Optional.of(open))) {
                        return CompletableFuture.completedFuture(false);
                    }
                    return known.stream()
                            .filter(transaction -> transaction.producer().equals(producer))
                            .findAny()
                            .map(abortUnfinished)
                            .orElseGet(() -> CompletableFuture.completedFuture(true));
                }));
    }

    private static CompletableFuture<Optional<OpenTransaction>> findOpen(PartitionReplica replica, long producerId) {
        CompletableFuture<List<OpenTransaction>> all = new CompletableFuture<>();
        replica.openTransactions(all::complete, failure -> all.completeExceptionally(failure.toException()));
        return all.thenApply(found ->
                found.stream().filter(open -> open.producerId() == producerId).findAny());
    }

    private static Failure decided(long producerId) {
        return Failure.of(
                ErrorReason.INVALID_TRANSACTION_STATE,
                "the coordinator has already committed or aborted the transaction of producer id " + producerId
                        + "; if its marker does not arrive, see `balsa cluster health`");
    }
}
