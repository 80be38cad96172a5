package dev.balsa.broker.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchSessions;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.produce.Admission;
import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.api.produce.ProducerIds;
import dev.balsa.broker.api.produce.WriteValidation;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.api.routing.TopicAutoCreation;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.OpenAccess;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayDeque;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses the application layer as a front end without gRPC would. */
class FrontEndTest implements LeaderLookup {
    private static final PartitionId LOCAL = new PartitionId("orders", 0);
    private static final PartitionId REMOTE = new PartitionId("logs", 0);
    private static final LeaderAndEpoch REMOTE_LEADER = new LeaderAndEpoch(2, 5);

    private final ReplicaFixture world = new ReplicaFixture();
    private final ClientMemory budgets = ClientMemory.withDefaults();
    private final TestContext context = new TestContext(budgets);
    private final PartitionRouter router = new PartitionRouter(1, this, world.replicas, RequestObserver.NONE);
    private final ProducerIds ids = () -> CompletableFuture.completedFuture(1L);
    private final ProduceApi produce = new ProduceApi(
            router,
            ids,
            new WriteValidation(ids, world.coordinator, world.clock, world.clock, Runnable::run, RequestObserver.NONE),
            new Admission(List.of(task -> world.group.execute(task)), _ -> 0, world.clock),
            TopicAutoCreation.DISABLED,
            budgets.produce(),
            world.clock,
            OpenAccess.control(),
            OpenAccess.quotas(),
            Interception.NONE);
    private final FetchApi fetch = new FetchApi(
            router,
            world.clock,
            Runnable::run,
            OpenAccess.control(),
            OpenAccess.quotas(),
            Interception.NONE,
            new FetchSessions(HeapAccount.fixed(0), () -> 1, world.clock, (_, _) -> {}));

    @BeforeEach
    void lead() {
        world.group.leadReady(1);
    }

    @Test
    void longPollReturnsTheProducedBatchAndStaysChargedUntilTheAccountCloses() throws FailureException {
        var fetched = longPoll();
        var produced = produce.produce(context, request(LOCAL), null);
        world.group.run();
        assertFalse(fetched.isDone() || produced.isDone());

        world.group.commitAll();
        assertEquals(0, produced.resultNow().getFirst().orThrow().baseOffset());
        FetchedRecords records = fetched.resultNow().getFirst().orThrow();
        assertEquals(1, records.nextOffset());
        assertEquals(
                records.batches().getFirst().remaining(), budgets.responses().usedBytes());
        context.memory().close();
        assertEquals(0, budgets.responses().usedBytes() + budgets.produce().usedBytes());
    }

    @Test
    void subscriptionChargesItsBatchesBeforeTheyWaitForAThread() throws FailureException {
        var batch = Batches.large(500_000);
        world.produce(batch, Acks.QUORUM);
        world.group.commitAll();
        Queue<Runnable> busyExecutor = new ArrayDeque<>();
        var api = new FetchApi(
                router,
                world.clock,
                busyExecutor::add,
                OpenAccess.control(),
                OpenAccess.quotas(),
                Interception.NONE,
                new FetchSessions(HeapAccount.fixed(0), () -> 1, world.clock, (_, _) -> {}));
        api.subscribe(
                context,
                new FetchApi.Subscribe(LOCAL, null, OptionalLong.of(0), false, false, Isolation.READ_UNCOMMITTED),
                new IdleStream(),
                (records, _) -> records.nextOffset(),
                (_, _, _) -> new CompletableFuture<>(),
                (_, _, _) -> new CompletableFuture<>());
        world.group.run();
        assertEquals(1, busyExecutor.size());
        assertEquals(batch.sizeBytes(), budgets.responses().usedBytes());
    }

    @Test
    void subscriptionReadsARejectedBatchAgainOnlyOnceItFits() throws FailureException {
        world.produce(Batches.large(500_000), Acks.QUORUM);
        world.group.commitAll();
        ByteBudget responses = budgets.responses();
        long otherBytes = (responses.limitBytes() - 200_000) / 4;
        var others = Stream.generate(ByteBudget.Share::new).limit(4).toList();
        others.forEach(share -> assertTrue(responses.tryAcquire(share, otherBytes)));
        var reads = new AtomicInteger();
        var sent = new AtomicInteger();
        Executor afterRead = task -> {
            reads.incrementAndGet();
            task.run();
        };
        new FetchApi(
                        router,
                        world.clock,
                        afterRead,
                        OpenAccess.control(),
                        OpenAccess.quotas(),
                        Interception.NONE,
                        new FetchSessions(HeapAccount.fixed(0), () -> 1, world.clock, (_, _) -> {}))
                .subscribe(
                        context,
                        new FetchApi.Subscribe(
                                LOCAL, null, OptionalLong.of(0), false, false, Isolation.READ_UNCOMMITTED),
                        new IdleStream(),
                        (records, _) -> {
                            sent.addAndGet(records.batches().size());
                            return records.nextOffset();
                        },
                        (_, _, _) -> new CompletableFuture<>(),
                        (_, _, _) -> new CompletableFuture<>());
        world.group.run();
        passOneSecond();
        assertEquals(1, reads.get());
        assertEquals(0, sent.get());

        responses.release(others.getFirst(), otherBytes);
        passOneSecond();
        assertEquals(1, sent.get());
    }

    private void passOneSecond() {
        world.clock.advanceMs(1_000);
        world.group.tick(world.clock);
        world.group.run();
    }

    @Test
    void cancellingALongPollCancelsItsFuture() {
        var fetched = longPoll();
        context.cancel();
        assertTrue(fetched.isCancelled());
    }

    @Test
    void remotePartitionNamesItsLeaderWithoutForwarding() {
        Failure failure = failure(
                produce.produce(context, request(REMOTE), null).resultNow().getFirst());
        assertEquals(ErrorReason.NOT_LEADER, failure.reason());
        assertEquals(REMOTE_LEADER, failure.leader());
    }

    @Test
    void incompleteForwardedResponseLeavesTheOutcomeUnknown() {
        var produced =
                produce.produce(context, request(REMOTE), (_, _, _) -> CompletableFuture.completedFuture(List.of()));
        assertFalse(failure(produced.resultNow().getFirst()).definitelyNotWritten());
    }

    private CompletableFuture<List<Result<FetchedRecords>>> longPoll() {
        var fetched = fetch.fetch(
                context,
                new FetchApi.Request(
                        List.of(new FetchApi.Partition(LOCAL, 0, 0, 0)),
                        10_000,
                        1,
                        0,
                        false,
                        Isolation.READ_UNCOMMITTED),
                null);
        world.group.run();
        return fetched;
    }

    private static ProduceApi.Request request(PartitionId partition) {
        var write = new ProduceApi.Write(partition, _ -> Batches.bytes(ProducerStamp.NONE, "a"), 0, false);
        return new ProduceApi.Request(List.of(write), Acks.QUORUM, 0, 100);
    }

    private static Failure failure(Result<?> result) {
        return ((Result.Failed<?>) result).failure();
    }

    private static final class IdleStream implements ResponseStream {
        @Override
        public boolean isReady() {
            return false;
        }

        @Override
        public void onReady(Runnable handler) {}

        @Override
        public void setStalled(boolean stalled) {}

        @Override
        public void complete() {}

        @Override
        public void fail(Throwable error) {}
    }

    @Override
    public Route find(PartitionId partition) {
        return new Route.Known(new RaftGroupId(10), REMOTE_LEADER);
    }
}
