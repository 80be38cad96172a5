package dev.balsa.broker.api.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.transaction.UnfinishedTransactions.Unfinished;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A partition has one open transaction, and the test responds for the coordinators. */
class OperatorAbortTest {
    private static final long PRODUCER = 7;
    private static final Unfinished KNOWN = new Unfinished("id", new ProducerEpoch(PRODUCER, (short) 0), 1);

    private final ReplicaFixture leader = new ReplicaFixture();
    private final CompletableFuture<List<Unfinished>> unfinished = new CompletableFuture<>();
    private final CompletableFuture<Boolean> coordinatorAborted = new CompletableFuture<>();
    private CompletableFuture<Boolean> result;

    @BeforeEach
    void startAbort() {
        leader.group.leadReady(1);
        leader.produce(Batches.transactional(PRODUCER, 0, 0), Acks.QUORUM);
        settle();
        result = new OperatorAbort(_ -> unfinished, _ -> coordinatorAborted).run(leader.replica, PRODUCER, 0);
        settle();
    }

    @Test
    void orphanIsAbortedWithoutACoordinator() {
        unfinished.complete(List.of());
        settle();
        assertTrue(result.resultNow());
        assertEquals(1, leader.readCommitted(0, 1_000).nextOffset());
        assertEquals(List.of(), leader.readCommitted(0, 1_000).batches());
    }

    @Test
    void decidedTransactionStillCommits() {
        unfinished.complete(List.of(KNOWN));
        coordinatorAborted.complete(false);
        commit();
        assertCommittedAndFailed(ErrorReason.INVALID_TRANSACTION_STATE);
    }

    @Test
    void transactionThatCompletesMeanwhileIsNoOrphan() {
        commit();
        unfinished.complete(List.of());
        assertCommittedAndFailed(ErrorReason.INVALID_TRANSACTION_STATE);
    }

    @Test
    void unreachableCoordinatorMayHaveCommitted() {
        unfinished.completeExceptionally(Failures.noLeader("unreachable").toException());
        commit();
        assertCommittedAndFailed(ErrorReason.NO_LEADER);
    }

    private void commit() {
        settle();
        var _ = leader.mark(PRODUCER, 0, true);
        settle();
    }

    private void settle() {
        leader.group.run();
        leader.group.commitAll();
    }

    private void assertCommittedAndFailed(ErrorReason reason) {
        settle();
        assertEquals(1, leader.readCommitted(0, 1_000).batches().size());
        assertEquals(reason, Futures.failure(result.exceptionNow()).reason());
    }
}
