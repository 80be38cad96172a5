package dev.balsa.broker.coordinator.group.host;

import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.commit;
import static dev.balsa.broker.coordinator.group.host.CoordinatorFixture.reason;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.Commit;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TransactionalCommitTest {
    private static final long PRODUCER_ID = 7;

    private final CoordinatorFixture fixture = new CoordinatorFixture();
    private final CompletableFuture<Long> registration = new CompletableFuture<>();

    @BeforeEach
    void lead() {
        fixture.raft.leadReady(1);
    }

    @Test
    void storesNothingBeforeRegistration() {
        CompletableFuture<?> reply = send(commit(0, 5), registration);
        assertEquals(0, fixture.raft.proposals());
        registration.completeExceptionally(
                Failure.of(ErrorReason.PRODUCER_FENCED, "").toException());
        assertEquals("PRODUCER_FENCED", reason(reply));
        assertEquals(0, fixture.raft.proposals());
    }

    @Test
    void rejectsCommitThatItsMarkerOvertook() {
        CompletableFuture<?> reply = send(commit(0, 5), registration);
        assertEquals("done", reason(marker(1)));
        registration.complete(1L);
        commitAll();
        assertEquals("TRANSACTION_ABORTED", reason(reply));
        assertEquals(PendingOffsets.EMPTY, fixture.read().state().pending());
    }

    @Test
    void markerOfPreviousTransactionDoesNotRejectCommit() {
        CompletableFuture<?> reply = send(commit(0, 5), registration);
        assertEquals("done", reason(marker(1)));
        registration.complete(2L);
        commitAll();
        assertEquals("done", reason(reply));
    }

    /** The other leader may have confirmed the marker. */
    @Test
    void rejectsCommitThatWasRegisteredInAnotherTerm() {
        CompletableFuture<?> reply = send(commit(0, 5), registration);
        fixture.raft.follow(2, 2);
        fixture.raft.leadReady(3);
        registration.complete(1L);
        commitAll();
        assertEquals("NO_LEADER", reason(reply));
        assertEquals(PendingOffsets.EMPTY, fixture.read().state().pending());
    }

    @Test
    void markerIsConfirmedOnlyAfterItCommits() {
        var _ = send(commit(0, 5), CompletableFuture.completedFuture(1L));
        CompletableFuture<?> marker = marker(1);
        CompletableFuture<?> duplicate = marker(1);
        assertFalse(marker.isDone() || duplicate.isDone());
        commitAll();
        assertEquals(List.of("done", "done"), List.of(reason(marker), reason(duplicate)));
        assertEquals(5, committed());
    }

    @Test
    void compareAndSetWaitsForPreviousMarker() {
        var _ = send(replacing(-1, 5), CompletableFuture.completedFuture(1L));
        commitAll();
        CompletableFuture<?> next = send(replacing(5, 9), CompletableFuture.completedFuture(2L));
        fixture.tick(100);
        assertEquals("open", reason(next));
        var _ = marker(1);
        commitAll();
        assertEquals("done", reason(next));

        CompletableFuture<?> blocked = send(replacing(9, 12), CompletableFuture.completedFuture(3L));
        fixture.tick(600);
        assertEquals("UNSTABLE_OFFSET", reason(blocked));
    }

    @Test
    void waitForMarkersEndsWithTheTerm() {
        CompletableFuture<?> waiting = fixture.coordinator.awaitMarkers(_ -> false, fixture.clock.inMs(10_000));
        fixture.raft.run();
        assertFalse(waiting.isDone());
        fixture.raft.follow(2, 2);
        assertTrue(waiting.isDone());
    }

    private CompletableFuture<?> send(Commit commit, CompletableFuture<Long> registered) {
        CompletableFuture<?> reply = fixture.coordinator.commitInTransaction(
                new TransactionIdentity("id", PRODUCER_ID, (short) 0),
                commit,
                FairShares.ANONYMOUS,
                (_, participants) -> {
                    assertEquals(List.of(CoordinatorFixture.ID), participants);
                    return registered;
                },
                10,
                fixture.clock.inMs(10_000));
        fixture.raft.run();
        return reply;
    }

    private CompletableFuture<?> marker(long number) {
        CompletableFuture<?> reply =
                fixture.coordinator.writeMarker(new TransactionMarker(PRODUCER_ID, (short) 0, number, true, true));
        fixture.raft.run();
        return reply;
    }

    /** Also commits the entry of a request that waited for the first commit. */
    private void commitAll() {
        for (int round = 0; round < 2; round++) {
            fixture.raft.run();
            fixture.raft.commitAll();
        }
    }

    private static Commit replacing(long expected, long offset) {
        var entry = new Commit.Offset("t", null, 0, offset, -1, "", OptionalLong.of(expected));
        return new Commit("simple", "", "", 0, 0, List.of(entry));
    }

    private long committed() {
        var offsets = fixture.read().state().groupOrNew("simple", 0).offsets();
        return Objects.requireNonNull(offsets.get(new PartitionKey(CoordinatorFixture.TOPIC, 0)))
                .offset();
    }
}
