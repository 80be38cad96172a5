package dev.balsa.broker.api.fetch;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.intercept.Interception;
import dev.balsa.broker.api.routing.LeaderLookup;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.fetch.ReadPreference;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.FakeGroup;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.OpenAccess;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs fetches on replicas whose event loops the test steps, so that it sees which partitions a fetch touches. */
class FetchSessionTest implements LeaderLookup {
    private static final int PARTITIONS = 8;
    private static final int WAIT_MS = 500;
    /** Leaves room for two sessions of all partitions. */
    private static final long HEAP_BYTES = 32 * 11_000;

    private final ReplicaFixture world = new ReplicaFixture();
    private final List<FakeGroup> groups = new ArrayList<>(List.of(world.group));
    private final Queue<Runnable> timers = new ArrayDeque<>();
    private final FetchSessions sessions = new FetchSessions(
            HeapAccount.fixed(HEAP_BYTES / 32),
            new AtomicInteger()::incrementAndGet,
            world.clock,
            (task, _) -> timers.add(task));
    private final FetchApi api = new FetchApi(
            new PartitionRouter(1, this, world.replicas, RequestObserver.NONE),
            world.clock,
            Runnable::run,
            OpenAccess.control(),
            OpenAccess.quotas(),
            Interception.NONE,
            sessions);

    private final class Client {
        private final long[] offsets = new long[PARTITIONS];
        private final Set<Integer> moved = new TreeSet<>();
        private TestContext context = new TestContext();
        private String clientId = "";
        private int id;
        private int epoch;
        private int waitMs;
        private int minBytes = 1;
        private int maxBytes;
        private int partitionBytes;
        private ReadPreference preference = ReadPreference.LEADER;

        /** Opens a session, and uses it once. */
        Client established() {
            poll();
            poll();
            return this;
        }

        CompletableFuture<FetchApi.Response> send(PartitionId... forgotten) {
            epoch = id == 0 ? 0 : epoch + 1;
            List<FetchApi.Partition> partitions = IntStream.range(0, PARTITIONS)
                    .filter(number -> epoch <= 0 || moved.contains(number))
                    .mapToObj(number -> new FetchApi.Partition(id(number), offsets[number], partitionBytes, 0))
                    .toList();
            moved.clear();
            context = new TestContext().withClientId(clientId);
            return api.fetch(
                    context,
                    new FetchApi.Request(
                            partitions, waitMs, minBytes, maxBytes, false, Isolation.READ_UNCOMMITTED, preference),
                    new FetchApi.Session(id, epoch, List.of(forgotten), 0),
                    null);
        }

        /** Returns the partitions that had records. */
        List<Integer> receive(CompletableFuture<FetchApi.Response> future) {
            FetchApi.Response response = future.resultNow();
            id = response.sessionId();
            long bytes = 0;
            int batches = 0;
            for (int i = 0; i < response.results().size(); i++) {
                int number = response.partitions().get(i).id().partition();
                FetchedRecords records = assertDoesNotThrow(response.results().get(i)::orThrow);
                assertEquals(offsets[number], response.partitions().get(i).offset());
                long nextOffset = offsets[number];
                for (ByteBuffer bytesOfBatch : records.batches()) {
                    RecordBatch batch = assertDoesNotThrow(() -> RecordBatch.of(bytesOfBatch));
                    assertTrue(batch.baseOffset() <= nextOffset, "no batch is omitted");
                    nextOffset = batch.nextOffset();
                }
                assertEquals(nextOffset, records.nextOffset());
                if (!records.batches().isEmpty()) {
                    seek(number, records.nextOffset());
                }
                bytes += records.sizeBytes();
                batches += records.batches().size();
            }
            assertTrue(maxBytes == 0 || bytes <= maxBytes || batches == 1);
            return List.copyOf(moved);
        }

        List<Integer> poll(PartitionId... forgotten) {
            var response = send(forgotten);
            run();
            return receive(response);
        }

        CompletableFuture<FetchApi.Response> longPoll() {
            waitMs = WAIT_MS;
            var response = send();
            run();
            assertFalse(response.isDone());
            return response;
        }

        void seek(int number, long offset) {
            offsets[number] = offset;
            moved.add(number);
        }

        void assertSessionLost() {
            assertEquals(
                    ErrorReason.FETCH_SESSION_NOT_FOUND,
                    Futures.failure(send().exceptionNow()).reason());
            id = 0;
        }
    }

    @BeforeEach
    void lead() throws IOException {
        for (int number = 1; number < PARTITIONS; number++) {
            var group = new RaftGroupId(number + 1);
            world.replicas.start(
                    new FakeLog(ReplicaFixture.descriptor(group, "orders", number)),
                    PartitionSettings.DEFAULT,
                    RaftSettings.DEFAULT);
            groups.add(world.host.group(group));
        }
        groups.forEach(group -> group.leadReady(1));
    }

    @Test
    void incrementalFetchTouchesAndReturnsOnlyThePartitionWithRecords() {
        Client client = new Client().established();
        commit(5, 100);
        var response = client.send();
        assertEquals(Set.of(5), run());
        assertEquals(1, response.resultNow().partitions().size());
        assertEquals(List.of(5), client.receive(response));

        response = client.send();
        assertEquals(Set.of(5), run());
        assertEquals(List.of(), response.resultNow().partitions());
        client.receive(client.send());
        assertEquals(Set.of(), run());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wakeUpTouchesOnePartition(boolean hasSession) {
        Client client = hasSession ? new Client().established() : new Client();
        var response = client.longPoll();
        commit(3, 100);
        assertEquals(Set.of(), run());
        assertEquals(List.of(3), client.receive(response));
    }

    @Test
    void minBytesCountsAllPartitionsAndEndsAtTheDeadline() {
        Client client = new Client().established();
        client.minBytes = 1_500;
        commit(1, 1_000);
        var response = client.longPoll();
        commit(2, 1_000);
        run();
        assertEquals(List.of(1, 2), client.receive(response));

        response = client.longPoll();
        commit(4, 1_000);
        pass(WAIT_MS - 1);
        assertFalse(response.isDone());
        pass(1);
        assertEquals(List.of(4), client.receive(response));
    }

    @Test
    void partitionsTakeTurnsInSmallResponses() {
        Client client = new Client().established();
        client.maxBytes = 1;
        for (int i = 0; i < 6; i++) {
            commit(i % 3, 100);
        }
        for (int i = 0; i < 6; i++) {
            assertEquals(List.of(i % 3), client.poll());
        }
    }

    @Test
    void coldReadsOverlap() {
        for (int number = 0; number < 3; number++) {
            commit(number, 100);
            groups.get(number).storeTo(groups.get(number).entries().size());
        }
        pass(1);
        new Client().send();
        run();
        assertEquals(3, world.coldReads.size());
    }

    @Test
    void idlePartitionReportsTheLossOfItsLeadership() {
        var response = new Client().established().longPoll();
        groups.get(6).follow(2, 2);
        run();
        assertEquals(id(6), response.resultNow().partitions().getFirst().id());
        assertInstanceOf(Result.Failed.class, response.resultNow().results().getFirst());
    }

    @Test
    void supersededRequestDoesNotReadAtTheNewOffsets() {
        commit(2, 100);
        Client client = new Client().established();
        var superseded = client.longPoll();
        client.seek(2, 0);
        assertEquals(List.of(2), client.poll());
        assertEquals(List.of(), superseded.resultNow().partitions());
    }

    @Test
    void forgottenPartitionIsNotReturned() {
        Client client = new Client().established();
        commit(1, 100);
        assertEquals(List.of(), client.poll(id(1), id(2)));
        commit(2, 100);
        assertEquals(List.of(), client.poll());
    }

    @Test
    void missedRequestEndsTheSessionButAnotherClientCannot() {
        Client client = new Client().established();
        Client other = new Client();
        other.clientId = "other";
        other.id = client.id;
        other.epoch = client.epoch;
        other.assertSessionLost();
        client.poll();

        client.epoch++;
        client.assertSessionLost();
        assertEquals(0, sessions.usage().used());
    }

    @Test
    void fullBudgetKeepsSessionsInUseUntilTheyExpire() {
        Client first = new Client().established();
        Client unused = new Client();
        unused.poll();
        Client second = new Client().established();
        unused.assertSessionLost();
        commit(7, 100);
        assertEquals(List.of(7), unused.poll());
        assertEquals(0, unused.id);

        pass(100_000);
        first.poll();
        pass(20_000);
        timers.remove().run();
        first.poll();
        assertNotEquals(0, unused.established().id);
        second.assertSessionLost();
    }

    @Test
    void consumerThatIsAheadOfAFollowersCommitWaitsThere() {
        world.produce(Batches.plain("read from the leader"), Acks.NONE);
        world.produce(Batches.plain("new"), Acks.NONE);
        world.group.follow(2, 2);
        Client client = new Client();
        client.preference = ReadPreference.ANY_REPLICA;
        client.seek(0, 1);
        client.established().waitMs = WAIT_MS;

        var response = client.send();
        run();
        assertFalse(response.isDone());
        assertTrue(world.group.hasReaders());

        world.group.commitAll();
        run();
        assertEquals(List.of(0), client.receive(response));
        assertEquals(2, client.offsets[0]);
    }

    @Test
    void requestWithOtherOptionsClosesASession() {
        Client client = new Client().established();
        client.preference = ReadPreference.ANY_REPLICA;
        client.epoch = FetchApi.Session.CLOSE - 1;

        client.poll();

        assertEquals(0, sessions.usage().used());
    }

    /** No time passes while a request waits, so a missed wake-up leaves records undelivered. */
    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void randomSchedulesDeliverEveryRecord(long seed) {
        var random = new Random(seed);
        Client client = new Client();
        client.waitMs = WAIT_MS;
        client.maxBytes = 1_000;
        client.partitionBytes = 400;
        long[] ends = new long[PARTITIONS];
        var response = client.send();
        for (int step = 1; step <= 4_000; step++) {
            int number = random.nextInt(PARTITIONS);
            int action = random.nextInt(20);
            if (action < 4) {
                commit(number, 100 + random.nextInt(600));
                ends[number]++;
            } else if (action == 4) {
                if (random.nextBoolean()) {
                    client.context.cancel();
                }
                client.seek(number, Math.max(0, client.offsets[number] - random.nextInt(2)));
                response = client.send();
            } else if (response.isDone()) {
                client.receive(response);
                response = client.send();
            } else {
                groups.get(number).run();
            }
            if (step % 40 == 0) {
                for (run(); response.isDone(); run()) {
                    client.receive(response);
                    response = client.send();
                }
                assertArrayEquals(ends, client.offsets, "step " + step);
            }
        }
    }

    private static PartitionId id(int number) {
        return new PartitionId("orders", number);
    }

    private void commit(int number, int sizeBytes) {
        world.replicas
                .find(id(number))
                .produce(new ProduceWrite(
                        Batches.large(sizeBytes),
                        Acks.QUORUM,
                        0,
                        world.clock.inMs(1_000),
                        new WritePipeline(),
                        false,
                        null,
                        _ -> {}));
        groups.get(number).run();
        groups.get(number).commitAll();
    }

    private void pass(long ms) {
        world.clock.advanceMs(ms);
        groups.forEach(group -> group.tick(world.clock));
        run();
    }

    /** Returns the partitions whose event loops had work. */
    private Set<Integer> run() {
        Set<Integer> touched = new TreeSet<>();
        for (int i = 0; groups.stream().anyMatch(FakeGroup::hasWork); i = (i + 1) % PARTITIONS) {
            if (groups.get(i).hasWork()) {
                touched.add(i);
                groups.get(i).run();
            }
        }
        return touched;
    }

    @Override
    public Route find(PartitionId partition) {
        return new Route.Known(groups.get(partition.partition()).id(), LeaderAndEpoch.UNKNOWN);
    }
}
