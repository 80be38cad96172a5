package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of a transactional producer. Application threads start operations, and the sender thread performs
 * and completes them. Thread-safe.
 *
 * <p>Records are appended under the same lock that ends the {@code OPEN} phase, so a record is either part of the
 * transaction that is being ended or rejected; it cannot slip into the next one.
 */
final class TransactionState {
    enum Phase {
        UNINITIALIZED,
        INITIALIZING,
        READY,
        OPEN,
        COMMITTING,
        ABORTING
    }

    /** A call that changes the phase. It keeps running after its caller has timed out. */
    enum Operation {
        INIT("initTransactions"),
        COMMIT("commitTransaction"),
        ABORT("abortTransaction");

        private final String method;

        Operation(String method) {
            this.method = method;
        }

        String method() {
            return method;
        }
    }

    /** @param request lacks the fields that the sender thread adds */
    record PendingOffsets(CommitOffsetsRequest request, CompletableFuture<Void> result) {}

    record Call(Operation operation, CompletableFuture<Void> result) {}

    private final Deque<PendingOffsets> offsets = new ArrayDeque<>();
    private volatile Phase phase = Phase.UNINITIALIZED;
    private long number;
    private boolean hasWrites;

    /** The latest operation, until a caller has seen its result. */
    private @Nullable Call call;

    private @Nullable BalsaException abortCause;
    private @Nullable BrokerFailure fatalError;

    /** Starts an operation, or returns the same one again if its caller has timed out. */
    synchronized Call start(Operation operation) {
        if (call != null && call.operation() == operation) {
            return call;
        }
        require(operation.method(), operation == Operation.INIT ? Phase.UNINITIALIZED : Phase.OPEN);
        if (operation == Operation.COMMIT) {
            requireCommittable();
        }
        phase = switch (operation) {
            case INIT -> Phase.INITIALIZING;
            case COMMIT -> Phase.COMMITTING;
            case ABORT -> Phase.ABORTING;
        };
        call = new Call(operation, new CompletableFuture<>());
        return call;
    }

    /** Records that the application has seen the result of {@link #start}. */
    synchronized void acknowledge(Call seen) {
        if (seen.equals(call)) {
            call = null;
        }
    }

    synchronized void begin() {
        require("beginTransaction", Phase.READY);
        phase = Phase.OPEN;
        number++;
    }

    /** Returns a number that identifies the open transaction within this producer. */
    synchronized long requireWritable(String method) {
        require(method, Phase.OPEN);
        requireCommittable();
        return number;
    }

    /** Runs an append if the given transaction is still open. */
    synchronized DeliveryFuture append(long transaction, Supplier<DeliveryFuture> append) {
        if (requireWritable("send") != transaction) {
            throw new IllegalStateException("the transaction ended while send() was blocked; the record was not sent");
        }
        hasWrites = true;
        return append.get();
    }

    synchronized CompletableFuture<Void> addOffsets(CommitOffsetsRequest request) {
        requireWritable("sendOffsetsToTransaction");
        if (request.getOffsetsCount() == 0) {
            return CompletableFuture.completedFuture(null);
        }
        hasWrites = true;
        PendingOffsets pending = new PendingOffsets(request, new CompletableFuture<>());
        offsets.addLast(pending);
        return pending.result();
    }

    private void require(String method, Phase expected) {
        if (fatalError != null) {
            throw fatalError.toException(true);
        }
        if (call != null) {
            throw new IllegalStateException("cannot call " + method + "(): the outcome of "
                    + call.operation().method() + "() is not known yet; if that call timed out, repeat it");
        }
        if (phase != expected) {
            throw new IllegalStateException("cannot call " + method + "(): " + explain(expected));
        }
    }

    private String explain(Phase expected) {
        if (expected == Phase.UNINITIALIZED) {
            return "the producer is already initialized";
        } else if (phase == Phase.UNINITIALIZED) {
            return "call initTransactions() first";
        }
        return phase == Phase.READY
                ? "no transaction is open; call beginTransaction() first"
                : "a transaction is open; commit or abort it first";
    }

    private void requireCommittable() {
        if (abortCause != null) {
            throw new TransactionAbortableException(abortCause);
        }
    }

    /** Reports a record that {@code send} rejected. */
    synchronized void onRejected(long transaction, BalsaException cause) {
        if (phase == Phase.OPEN && transaction == number) {
            markAbortOnly(cause);
        }
    }

    synchronized void markAbortOnly(BalsaException cause) {
        if (abortCause == null) {
            abortCause = cause;
        }
    }

    /** Starts to abort the open transaction, if there is one, because the producer is closing. */
    synchronized void abortIfOpen() {
        if (phase == Phase.OPEN) {
            phase = Phase.ABORTING;
            call = new Call(Operation.ABORT, new CompletableFuture<>());
        }
    }

    Phase phase() {
        return phase;
    }

    /** Returns whether anything of the transaction may have reached a broker. */
    synchronized boolean hasWrites() {
        return hasWrites;
    }

    /** Returns the error that prevents a commit, or null. */
    synchronized @Nullable BalsaException abortCause() {
        return abortCause;
    }

    /** Returns the oldest offsets without a result, or null. */
    synchronized @Nullable PendingOffsets nextOffsets() {
        return offsets.peekFirst();
    }

    /** @param failure null on success */
    synchronized void completeOffsets(@Nullable BalsaException failure) {
        CompletableFuture<Void> result = offsets.removeFirst().result();
        if (failure == null) {
            result.complete(null);
        } else {
            result.completeExceptionally(failure);
        }
    }

    synchronized void failAllOffsets(BalsaException failure) {
        List.copyOf(offsets).forEach(pending -> completeOffsets(failure));
    }

    /** Completes the running operation; the next transaction may begin. */
    synchronized void complete() {
        phase = Phase.READY;
        hasWrites = false;
        abortCause = null;
        if (call != null) {
            call.result().complete(null);
        }
    }

    /** Fails the running commit. The transaction stays open until it is aborted. */
    synchronized void failCommit(BalsaException cause) {
        markAbortOnly(cause);
        phase = Phase.OPEN;
        if (call != null) {
            call.result().completeExceptionally(new TransactionAbortableException(cause));
        }
    }

    /** Fails the running operation and all later ones. */
    synchronized void failPermanently(BrokerFailure failure) {
        if (fatalError != null) {
            return;
        }
        fatalError = failure;
        failAllOffsets(failure.toException(true));
        if (call != null) {
            // An earlier attempt of a commit may have taken effect.
            call.result().completeExceptionally(failure.toException(call.operation() != Operation.COMMIT));
        }
    }
}
