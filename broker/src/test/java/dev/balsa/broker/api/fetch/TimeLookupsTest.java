package dev.balsa.broker.api.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.Timeouts;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.OpenAccess;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.TestContext;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Connections take turns at lookups by time. */
class TimeLookupsTest implements LeaderLookup {
    private final ReplicaFixture world = new ReplicaFixture();
    private final FetchApi api = new FetchApi(
            new PartitionRouter(1, this, world.replicas, RequestObserver.NONE),
            world.clock,
            Runnable::run,
            OpenAccess.control(),
            OpenAccess.quotas(),
            Interception.NONE,
            new FetchSessions(HeapAccount.fixed(0), () -> 1, world.clock, (_, _) -> {}));
    private final TestContext greedy = new TestContext();

    @BeforeEach
    void store() {
        world.group.leadReady(1);
        world.produce(Batches.plain("a"), Acks.QUORUM);
        world.group.commitAll();
        world.group.storeTo(2);
    }

    @Test
    void largeRequestDelaysAnotherConnectionByAFewReads() throws FailureException {
        var large = lookUp(greedy, 5_000);
        var small = lookUp(new TestContext(), 1);
        assertEquals(TimeLookups.MAX_IN_FLIGHT + 1, world.coldReads.size());
        for (int i = 0; i <= TimeLookups.MAX_IN_FLIGHT; i++) {
            world.coldReads.remove().run();
            world.group.run();
        }
        assertEquals(1, successes(small));
        assertFalse(large.isDone());
        world.runColdReads();
        assertEquals(5_000, successes(large));
    }

    @Test
    void waitingLookupsEndWithTheirRequest() throws FailureException {
        var expired = lookUp(greedy, 5_000);
        world.clock.advanceMs(Timeouts.DEFAULT_MS);
        world.runColdReads();
        assertEquals(TimeLookups.MAX_IN_FLIGHT, successes(expired));

        lookUp(greedy, TimeLookups.MAX_IN_FLIGHT).cancel(false);
        var cancelled = lookUp(greedy, 5_000);
        greedy.cancel();
        assertEquals(0, successes(cancelled), "they are dropped before they start");
    }

    private CompletableFuture<List<Result<FetchApi.FoundOffset>>> lookUp(TestContext context, int count)
            throws FailureException {
        var query = new FetchApi.OffsetQuery(
                world.replica.partition(), FetchApi.OffsetKind.TIMESTAMP, 0, null, Isolation.READ_UNCOMMITTED);
        var results = api.listOffsets(context, Collections.nCopies(count, query), null);
        world.group.run();
        return results;
    }

    private static long successes(CompletableFuture<List<Result<FetchApi.FoundOffset>>> results) {
        return results.resultNow().stream().filter(Result.Ok.class::isInstance).count();
    }

    @Override
    public Route find(PartitionId partition) {
        return new Route.UnknownTopic();
    }
}
