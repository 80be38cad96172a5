package dev.balsa.broker.testing;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionRegistrar;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.produce.Registration;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A transaction coordinator that accepts every registration, at once unless the test takes over the responses. */
public final class FakeRegistrar implements TransactionRegistrar {
    /** One registration. */
    public record Call(
            TransactionIdentity transaction, List<RaftGroupId> participants, CompletableFuture<Long> response) {
        public void accept() {
            response.complete(numberOf(transaction.producerEpoch()));
        }

        public void reject(ErrorReason reason) {
            response.completeExceptionally(
                    Failure.of(reason, "rejected by the test").toException());
        }
    }

    public final List<Call> calls = new ArrayList<>();
    public boolean responds = true;

    /** The transaction number of a producer that takes a new epoch for each transaction. */
    public static long numberOf(int epoch) {
        return epoch + 1L;
    }

    @Override
    public CompletableFuture<Long> register(TransactionIdentity transaction, List<RaftGroupId> participants) {
        Call call = new Call(transaction, participants, new CompletableFuture<>());
        calls.add(call);
        if (responds) {
            call.accept();
        }
        return call.response();
    }

    public Registration forWrite(PartitionReplica replica) {
        Map<Long, CompletableFuture<Registration.Outcome>> started = new HashMap<>();
        return (producerId, epoch) -> started.computeIfAbsent(producerId, _ -> {
            long sinceIndex = replica.appliedIndex();
            return register(new TransactionIdentity("test", producerId, epoch), List.of(replica.group()))
                    .handle((number, thrown) -> number == null
                            ? new Registration.Outcome.Rejected(Futures.failure(thrown))
                            : new Registration.Outcome.Registered(number, sinceIndex));
        });
    }
}
