package dev.balsa.broker.metadata;

import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Registers participants with the transaction coordinator, wherever it runs. Thread-safe; never blocks. */
@FunctionalInterface
public interface TransactionRegistrar {
    /**
     * Adds participants to a transaction, and begins it if they are the first. Idempotent. Once it succeeds, each
     * participant will receive the transaction's marker, possibly before the future completes.
     *
     * <p>The future completes on any thread, within a few seconds. It fails with a {@link
     * dev.balsa.broker.error.FailureException} that a participant can return for the write as it is: {@code NO_LEADER}
     * or {@code THROTTLED} if a retry may succeed, otherwise the reason why the transaction accepts no writes.
     *
     * @param participants the Raft groups of partitions, including those of the groups topic
     * @return the transaction number
     */
    CompletableFuture<Long> register(TransactionIdentity transaction, List<RaftGroupId> participants);
}
