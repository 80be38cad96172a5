package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.raft.RaftGroupId;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** A command to the coordinator of a transactional id. Each can be repeated safely. */
public sealed interface TransactionRequest {
    String transactionalId();

    /** A request that takes over its id, which then counts to the principal's fair share. */
    sealed interface TakeOver extends TransactionRequest {
        String principal();
    }

    /**
     * Aborts the open transaction and fences earlier producers.
     *
     * @param timeoutMs 0 for the default
     * @param instanceId recognizes duplicates of this request; empty if they cannot be recognized
     * @param current set by a running producer that asks for a new epoch (KIP-360), which fails if it is fenced
     */
    record Init(
            String transactionalId,
            int timeoutMs,
            String instanceId,
            @Nullable ProducerEpoch current,
            String principal) implements TakeOver {
        public Init(String transactionalId, int timeoutMs, String instanceId, @Nullable ProducerEpoch current) {
            this(transactionalId, timeoutMs, instanceId, current, FairShares.ANONYMOUS);
        }

        public Init(String transactionalId, int timeoutMs, String instanceId) {
            this(transactionalId, timeoutMs, instanceId, null);
        }

        public Init by(String caller) {
            return new Init(transactionalId, timeoutMs, instanceId, current, caller);
        }
    }

    /**
     * Adds participants, and begins the transaction if necessary.
     *
     * @param isByProducer true for an explicit request of the producer, false for one of a participant. A producer that
     *     keeps its epoch must add participants itself, or a delayed write could begin a transaction
     */
    record Register(TransactionIdentity transaction, List<RaftGroupId> participants, boolean isByProducer)
            implements TransactionRequest {
        @Override
        public String transactionalId() {
            return transaction.transactionalId();
        }
    }

    /** @param keepsEpoch true for version 1 of Kafka's transaction protocol */
    record End(TransactionIdentity transaction, boolean isCommit, boolean keepsEpoch) implements TransactionRequest {
        @Override
        public String transactionalId() {
            return transaction.transactionalId();
        }
    }

    /** An operator aborts the open transaction, unless it has another number than the given one. */
    record Abort(String transactionalId, OptionalLong transactionNumber) implements TransactionRequest {
        public Abort(String transactionalId) {
            this(transactionalId, OptionalLong.empty());
        }
    }

    /**
     * Begins the transaction of a write request, or joins it if another attempt has begun it.
     *
     * @param timeoutMs 0 for the default
     */
    record BeginWrite(String transactionalId, WriteRequestId request, int timeoutMs, String principal)
            implements TakeOver {}

    /** @param baseOffsets of the writes, to commit; null to abort */
    record EndWrite(
            TransactionIdentity transaction,
            WriteRequestId request,
            @Nullable List<Long> baseOffsets) implements TransactionRequest {
        @Override
        public String transactionalId() {
            return transaction.transactionalId();
        }
    }

    /** Adds an id from a backup, unless it exists. */
    record Import(TransactionalId id) implements TransactionRequest {
        @Override
        public String transactionalId() {
            return id.name();
        }
    }

    /** The transaction with this number has exceeded its timeout. */
    record TimeOut(String transactionalId, long transactionNumber) implements TransactionRequest {}

    /** All participants have confirmed the marker. */
    record Complete(String transactionalId, TransactionMarker marker) implements TransactionRequest {}

    /** Removes the id if it has been idle since {@code idleSinceMs}. */
    record Expire(String transactionalId, long idleSinceMs) implements TransactionRequest {}
}
