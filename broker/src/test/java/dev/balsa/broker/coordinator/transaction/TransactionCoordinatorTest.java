package dev.balsa.broker.coordinator.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.testing.FakeGroup;
import dev.balsa.broker.testing.FakeHost;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.broker.testing.NoReassignment;
import dev.balsa.broker.testing.TestRetention;
import dev.balsa.broker.testing.TestState;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.StoredTransactionalId;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Marker delivery and timers, on Raft groups that the test drives manually. */
class TransactionCoordinatorTest {
    private static final String ID = "tx";
    private static final RaftGroupId GROUP = new RaftGroupId(9);
    private static final RaftGroupId A = new RaftGroupId(20);
    private static final RaftGroupId B = new RaftGroupId(21);
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(7, 1));
    private static final int TIMEOUT_MS = 10_000;
    private static final long EXPIRATION_MS = 60_000;
    private static final long DAY_MS = 86_400_000;

    private record Sent(RaftGroupId participant, TransactionMarker marker, CompletableFuture<Void> result) {}

    private final ManualClock clock = new ManualClock();
    private final List<Sent> sent = new ArrayList<>();
    private final MemoryStateStore store = new MemoryStateStore();
    private Replica replica;
    private TransactionIdentity first;

    @BeforeEach
    void initialize() throws IOException {
        clock.setWallMs(1_000 * DAY_MS);
        replica = new Replica(store);
        replica.raft.leadReady(1);
        first = next(execute(new TransactionRequest.Init(ID, TIMEOUT_MS, "a")));
        execute(new TransactionRequest.Register(first, List.of(A, B), false));
    }

    @Test
    void markersFollowTheCommitOfTheDecisionAndNeedNoTimer() {
        CompletableFuture<TransactionReply> reply = submit(new TransactionRequest.End(first, true, false));
        replica.raft.durableAll();
        assertEquals(List.of(), sent);
        assertFalse(reply.isDone());

        replica.raft.commitAll();
        assertEquals(List.of(A, B), participants());
        assertTrue(reply.isDone(), "the response does not wait for the markers");
    }

    @Test
    void initializationWaitsForTheMarkersOfTheLastCommit() {
        execute(new TransactionRequest.End(first, true, false));
        CompletableFuture<TransactionReply> init = submit(new TransactionRequest.Init(ID, TIMEOUT_MS, "b"));
        replica.raft.commitAll();
        sent.removeFirst().result().complete(null);
        replica.raft.run();
        assertFalse(init.isDone());

        sent.removeFirst().result().complete(null);
        replica.raft.run();
        assertEquals(first.producerEpoch() + 2, next(init.resultNow()).producerEpoch());
    }

    @Test
    void repeatedInitializationWaitsForItsAbortAlsoAtANewLeader() throws IOException {
        var request = new TransactionRequest.Init(ID, TIMEOUT_MS, "b");
        CompletableFuture<TransactionReply> init = submit(request);
        tick(1_100);
        assertEquals(
                ErrorReason.THROTTLED,
                ((FailureException) init.exceptionNow()).failure().reason());

        sent.clear();
        follower().leadReady(2);
        init = submit(request);
        tick(200);
        assertFalse(init.isDone());

        sent.forEach(marker -> marker.result().complete(null));
        replica.raft.run();
        assertEquals(first.producerEpoch() + 1, next(init.resultNow()).producerEpoch());
    }

    @Test
    void failedMarkerIsRetriedUntilItIsConfirmed() {
        execute(new TransactionRequest.End(first, true, false));
        sent.removeFirst().result().complete(null);
        for (int i = 0; i < 3; i++) {
            sent.removeFirst().result().completeExceptionally(new IOException("unreachable"));
            tick(200);
            assertEquals(List.of(B), participants());
            assertEquals(1, state().markers().size());
        }
        sent.removeFirst().result().complete(null);
        tick(200);

        assertEquals(List.of(), sent);
        assertTrue(state().isIdle());
    }

    @Test
    void participantGetsMarkersInOrderWithoutDelayingOthers() {
        TransactionIdentity second = next(execute(new TransactionRequest.End(first, true, false)));
        sent.removeFirst().result().complete(null);
        Sent slow = sent.removeFirst();
        execute(new TransactionRequest.Register(second, List.of(A, B), false));
        execute(new TransactionRequest.End(second, false, false));
        assertEquals(List.of(A), participants());

        slow.result().complete(null);
        replica.raft.run();
        assertEquals(List.of(A, B), participants());
        assertEquals(second.producerEpoch(), sent.getLast().marker().producerEpoch());
    }

    @Test
    void newLeaderResumesTheMarkers() throws IOException {
        execute(new TransactionRequest.End(first, true, false));
        TransactionMarker marker = sent.getFirst().marker();
        sent.clear();
        follower().leadReady(2);

        assertEquals(List.of(marker, marker), sent.stream().map(Sent::marker).toList());
    }

    @Test
    void sleepsOnlyWithoutOpenTransactionsAndMarkers() {
        tick(2_000);
        assertEquals(0, replica.raft.nextTick(clock).delayNanos());
        execute(new TransactionRequest.End(first, true, false));
        tick(2_000);
        assertEquals(0, replica.raft.nextTick(clock).delayNanos());

        sent.forEach(marker -> marker.result().complete(null));
        tick(2_000);
        assertTrue(replica.raft.nextTick(clock).delayNanos() > 0);
    }

    @Test
    void timeoutIgnoresTheWallClock() {
        clock.setWallMs(clock.millis() + DAY_MS);
        tick(TIMEOUT_MS - 100);
        assertEquals(List.of(), sent);

        clock.setWallMs(clock.millis() - 2 * DAY_MS);
        tick(300);
        assertEquals(List.of(A, B), participants());
        assertFalse(sent.getFirst().marker().isCommit());
    }

    @Test
    void failoverToASlowClockDoesNotExtendTheTimeout() throws IOException {
        FakeGroup follower = follower();
        tick(TIMEOUT_MS - 1_000);
        clock.setWallMs(clock.millis() - DAY_MS);
        follower.leadReady(2);
        tick(900);
        assertEquals(List.of(), sent);

        tick(300);
        assertEquals(List.of(A, B), participants());
    }

    @Test
    void restartDoesNotExtendTheTimeout() throws IOException {
        tick(TIMEOUT_MS - 1_000);
        List<Entry> log = List.copyOf(replica.raft.entries());
        TransactionalId before = state();
        replica = new Replica(store);
        assertEquals(
                before,
                new StoredTransactions(store, TestState.snapshots(), GROUP, TestState.CACHE_BYTES)
                        .load()
                        .find(ID));
        replica.raft.follow(1, 2);
        replica.raft.receive(log);
        replica.raft.leadReady(2);
        tick(900);
        assertEquals(List.of(), sent);

        tick(300);
        assertEquals(List.of(A, B), participants());
    }

    @Test
    void idleIdExpiresButNotWhenTheClockJumps() {
        execute(new TransactionRequest.End(first, true, false));
        sent.forEach(marker -> marker.result().complete(null));
        tick(15_000);
        clock.jumpAheadMs(DAY_MS);
        tick(16_000);
        assertNotNull(state());

        tick(EXPIRATION_MS);
        assertNull(state());
    }

    @Test
    void holdWaitsForDecisionsInFlightAndTheirMarkers() {
        var _ = submit(new TransactionRequest.End(first, true, false));
        var held = hold("cut", 5_000);
        assertFalse(held.isDone());
        replica.raft.commitAll();
        sent.removeFirst().result().complete(null);
        tick(200);
        assertFalse(held.isDone());
        sent.removeFirst().result().complete(null);
        replica.raft.run();
        held.resultNow().close();
        assertTrue(release("cut"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"new epoch", "same epoch", "write"})
    void heldCommitWaitsAloneAndOutlastsItsTransactionTimeout(String kind) {
        tick(TIMEOUT_MS - 200);
        hold("cut", 5_000).resultNow().close();
        var commit = submit(
                kind.equals("write")
                        ? new TransactionRequest.EndWrite(first, new WriteRequestId(1, "x"), List.of(0L))
                        : new TransactionRequest.End(first, true, kind.equals("same epoch")));
        execute(new TransactionRequest.Init("other", TIMEOUT_MS, "a"));
        tick(500);
        assertFalse(commit.isDone());
        assertEquals(List.of(), sent);
        assertTrue(release("cut"));
        assertNotNull(commit.resultNow());
        assertTrue(sent.getFirst().marker().isCommit());
    }

    @Test
    void expiredHoldFreesItsCommitsAndCannotBeRenewed() {
        hold("cut", 300).resultNow().close();
        var commit = submit(new TransactionRequest.End(first, true, false));
        tick(400);
        assertNotNull(commit.resultNow());
        assertTrue(hold("cut", 5_000).isCompletedExceptionally());
        assertFalse(release("cut"));
    }

    @Test
    void holdEndsWithItsTerm() {
        hold("cut", 5_000).resultNow().close();
        var commit = submit(new TransactionRequest.End(first, true, false));
        replica.raft.follow(2, 2);
        assertEquals(
                ErrorReason.NOT_COORDINATOR,
                ((FailureException) commit.exceptionNow()).failure().reason());
        replica.raft.leadReady(3);
        assertFalse(release("cut"));
    }

    @Test
    void releaseNeedsAQuorum() {
        hold("cut", 5_000).resultNow().close();
        replica.raft.confirmsReads(false);
        assertFalse(release("cut"));
    }

    @Test
    void importFencesAllEpochsButNotALaterOwner() {
        var exported = StoredTransactionalId.newBuilder()
                .setName("old")
                .setProducerId(77)
                .build();
        var _ = replica.coordinator.importId(exported, clock.inMs(1_000));
        for (short epoch : new short[] {0, 1, ProducerEpoch.MAX_USABLE}) {
            var commit = submit(new TransactionRequest.End(new TransactionIdentity("old", 77, epoch), true, false));
            replica.raft.commitAll();
            assertEquals(
                    ErrorReason.PRODUCER_FENCED,
                    ((FailureException) commit.exceptionNow()).failure().reason());
        }
        execute(new TransactionRequest.Init("old", TIMEOUT_MS, "a"));
        var _ = replica.coordinator.importId(exported, clock.inMs(1_000));
        tick(50);
        assertEquals(1, replica.coordinator.state().find("old").producer().producerId());
    }

    private CompletableFuture<CoordinatorCapture> hold(String cutId, long forMs) {
        var held = replica.coordinator.holdCommits(cutId, clock.inMs(forMs));
        replica.raft.run();
        return held;
    }

    private boolean release(String cutId) {
        var released = replica.coordinator.releaseCommits(cutId, clock.inMs(1_000));
        replica.raft.run();
        replica.raft.commitAll();
        return released.state() == Future.State.SUCCESS;
    }

    /** Replaces the leader with a follower that has applied its log. */
    private FakeGroup follower() throws IOException {
        List<Entry> log = List.copyOf(replica.raft.entries());
        replica = new Replica(new MemoryStateStore());
        replica.raft.follow(1, 2);
        replica.raft.receive(log);
        replica.raft.commitAll();
        return replica.raft;
    }

    private CompletableFuture<TransactionReply> submit(TransactionRequest request) {
        CompletableFuture<TransactionReply> reply =
                replica.coordinator.submit(request, OptionalLong.of(1), clock.inMs(1_000));
        replica.raft.run();
        return reply;
    }

    private TransactionReply execute(TransactionRequest request) {
        CompletableFuture<TransactionReply> reply = submit(request);
        replica.raft.commitAll();
        return reply.resultNow();
    }

    private TransactionalId state() {
        CompletableFuture<TransactionsState> state = replica.coordinator.read(clock.inMs(1_000));
        replica.raft.run();
        return state.resultNow().find(ID);
    }

    private void tick(long forMs) {
        for (long ms = 0; ms < forMs; ms += 50) {
            replica.raft.run();
            clock.advanceMs(50);
            replica.raft.tickIfDue(clock);
            replica.raft.commitAll();
        }
    }

    private List<RaftGroupId> participants() {
        return sent.stream().map(Sent::participant).toList();
    }

    private static TransactionIdentity next(TransactionReply reply) {
        ProducerEpoch producer = ((TransactionReply.Next) reply).producer();
        return new TransactionIdentity(ID, producer.producerId(), producer.epoch());
    }

    private CompletableFuture<Void> send(MarkerSender.Delivery delivery) {
        sent.add(new Sent(delivery.participant(), delivery.marker(), new CompletableFuture<>()));
        return sent.getLast().result();
    }

    private final class Replica {
        final FakeGroup raft;
        final TransactionCoordinator coordinator;

        Replica(MemoryStateStore store) throws IOException {
            FakeHost host = new FakeHost();
            TransactionCoordinators coordinators = new TransactionCoordinators(
                    host,
                    new TransactionDependencies(
                            new TransactionSettings(
                                    TIMEOUT_MS,
                                    EXPIRATION_MS,
                                    1 << 20,
                                    Long.MAX_VALUE,
                                    TestState.CACHE_BYTES,
                                    () -> false),
                            _ -> false,
                            deliveries -> deliveries.stream()
                                    .map(TransactionCoordinatorTest.this::send)
                                    .toList(),
                            group -> new StoredTransactions(store, TestState.snapshots(), group, TestState.CACHE_BYTES),
                            Runnable::run,
                            () -> Instant.ofEpochMilli(clock.millis()),
                            clock,
                            (_, _, _, _) -> {},
                            _ -> new NoReassignment(),
                            new TestRetention().dependencies(clock),
                            Assertions::fail,
                            RareBranches.NONE));
            coordinators.start(
                    new FakeLog(new GroupDescriptor(
                            GROUP,
                            TransactionCoordinators.TOPIC,
                            new UUID(2, 2),
                            0,
                            SELF,
                            Configuration.ofVoters(List.of(SELF)))),
                    RaftSettings.DEFAULT);
            raft = host.group(GROUP);
            raft.confirmsReads(true);
            coordinator = coordinators.find(GROUP);
        }
    }
}
