package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.PartitionBudgets;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.partition.produce.ProduceWrite;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.entry.AppendState;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import dev.balsa.testing.Copy;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Deduplication is exact although no saved producer stays in the heap. */
class ProducerEvictionTest {
    private static final int PRODUCERS = 600;

    private final MemoryPartitionStates states = new MemoryPartitionStates();

    private static ReplicaFixture replica(MemoryPartitionStates states, List<Entry> stored, long maxRows) {
        return new ReplicaFixture(
                PartitionSettings.DEFAULT,
                states,
                stored,
                PartitionBudgets.of(new HeapBudget(1 << 20), /* producerCacheBytes= */ 0, maxRows));
    }

    private ReplicaFixture filledLeader(long maxRows) {
        ReplicaFixture leader = replica(states, List.of(), maxRows);
        leader.group.leadReady(1);
        for (int id = 1; id <= PRODUCERS; id++) {
            write(leader, id, 0).appended();
        }
        return leader;
    }

    private static Produced write(ReplicaFixture leader, long producerId, int sequence) {
        Produced produced = leader.produce(Batches.of(producerId, 0, sequence, 1), Acks.QUORUM);
        leader.group.commitAll();
        return produced;
    }

    private static long used(ReplicaFixture replica, Limit limit) {
        return replica.budgets.producers().limits().stream()
                .filter(usage -> usage.limit() == limit)
                .findAny()
                .orElseThrow()
                .used();
    }

    private static void assertKnowsAll(ReplicaFixture leader) {
        for (int id = 1; id <= PRODUCERS; id++) {
            ProduceOutcome.Appended retry = write(leader, id, 0).appended();
            assertTrue(retry.duplicate(), "producer " + id);
            assertEquals(id - 1, retry.baseOffset());
        }
        assertEquals(PRODUCERS, used(leader, Limit.PRODUCERS));
    }

    @Test
    void retriesOfEvictedProducersAreDuplicates() {
        ReplicaFixture leader = filledLeader(Long.MAX_VALUE);
        assertEquals(0, used(leader, Limit.PRODUCER_MEMORY));
        assertKnowsAll(leader);
        leader.group.confirmsReads(true);
        assertEquals(
                ErrorReason.OUT_OF_ORDER_SEQUENCE, write(leader, 1, 2).failure().reason());
        assertFalse(write(leader, 1, 1).appended().duplicate());
        assertTrue(write(leader, 1, 0).appended().duplicate(), "the earlier batch is kept");
    }

    @Test
    void listingIsBoundedButHasEveryOpenTransaction() {
        ReplicaFixture leader = filledLeader(Long.MAX_VALUE);
        long transactional = PRODUCERS + 1;
        leader.produce(Batches.transactional(transactional, 0, 0), Acks.QUORUM);
        leader.group.commitAll();
        states.hold(true);
        write(leader, 1, 1).appended();
        write(leader, 1, 2).appended();

        for (int maxIdle : List.of(1, PRODUCERS - 1, PRODUCERS)) {
            var listing = leader.replica.listProducers(maxIdle, false);
            leader.runColdReads();
            Map<Long, ProducerState> listed = listing.resultNow().states();
            assertEquals(maxIdle + 1, listed.size());
            assertEquals(maxIdle < PRODUCERS, listing.resultNow().isTruncated());
            assertTrue(listed.containsKey(transactional));
            assertEquals(2, listed.get(1L).last().lastSequence(), "the heap overrides the store");
        }
    }

    @Test
    void snapshotHasTheEvictedAndTheUnsavedProducers() throws IOException {
        ReplicaFixture leader = filledLeader(Long.MAX_VALUE);
        states.hold(true);
        write(leader, 1, 1).appended();
        write(leader, 2, 1).appended();
        List<Entry> entries = List.copyOf(leader.group.entries());
        Entry last = entries.getLast();
        SnapshotMetadata at = new SnapshotMetadata(
                last.id(), 0, Configuration.EMPTY, AppendState.after(last).encode());
        SnapshotReader reader =
                Objects.requireNonNull(leader.replica.listener().snapshots()).open(at);
        states.hold(false);
        write(leader, PRODUCERS + 1, 0).appended();

        ReplicaFixture follower = replica(new MemoryPartitionStates(), List.of(), Long.MAX_VALUE);
        follower.group.receive(entries);
        GroupSnapshots snapshots =
                Objects.requireNonNull(follower.replica.listener().snapshots());
        for (long position = 0; !reader.isAtEnd(); ) {
            byte[] chunk = reader.read(1_000);
            snapshots.stage(new SnapshotChunk(at, position, chunk, reader.isAtEnd()));
            position += chunk.length;
        }
        snapshots.install(at);
        follower.replica.listener().onSnapshotInstalled(at);
        follower.group.leadReady(2);
        assertKnowsAll(follower);
        assertTrue(write(follower, 2, 1).appended().duplicate());
    }

    @Test
    void fullBudgetRejectsOnlyNewProducersUntilOthersExpire() {
        ReplicaFixture leader = filledLeader(PRODUCERS);
        assertEquals(
                ErrorReason.LIMIT_EXCEEDED,
                write(leader, PRODUCERS + 1, 0).failure().reason());
        assertEquals(
                new LimitUsage(Limit.PRODUCERS, PRODUCERS, PRODUCERS, 1),
                leader.budgets.producers().limits().getFirst());
        write(leader, 1, 1).appended();

        leader.expireProducers();
        assertEquals(0, used(leader, Limit.PRODUCERS));
        assertEquals(List.of(), states.load(leader.replica.group()).rows(), "an idle partition saves the removals");
        write(leader, PRODUCERS + 1, 0).appended();
    }

    @Test
    void slowStoreThrottlesNewProducersUntilItHasSavedTheOthers() {
        ReplicaFixture leader = replica(states, List.of(), Long.MAX_VALUE);
        leader.group.leadReady(1);
        states.hold(true);
        long id = 0;
        while (id < PRODUCERS && !leader.budgets.producers().concerns(FairShares.ANONYMOUS)) {
            write(leader, ++id, 0).appended();
        }
        assertEquals(ErrorReason.THROTTLED, write(leader, id + 1, 0).failure().reason());
        assertTrue(write(leader, id, 0).appended().duplicate(), "an unsaved row is not evicted");
        states.hold(false);
        leader.group.run();
        write(leader, id + 1, 0).appended();
    }

    @Test
    void snapshotOmitsATransactionThatIsSavedAsOpenButHasExpired() throws IOException {
        ReplicaFixture leader = filledLeader(Long.MAX_VALUE);
        RaftGroupId group = leader.replica.group();
        TransactionState open = TransactionState.initial(1).afterBatch((short) 0, 0, 1, 1);
        states.save(group, TestStates.saved(1, List.of(open)), () -> {});
        var resident = new SavedState(2, List.of(), PRODUCERS);
        byte[] snapshot = states.openSnapshot(group, resident).read(1 << 20);
        List<StateRow> rows = new ArrayList<>();
        PartitionSnapshotCodec.decode(() -> new ByteArrayInputStream(snapshot), rows::add);
        assertEquals(PRODUCERS, rows.size());
    }

    @Test
    void expiredProducersAreReleasedFromTheirOwnPrincipal() {
        PartitionBudgets budgets = PartitionBudgets.of(new HeapBudget(1 << 20), /* producerCacheBytes= */ 0, 100);
        var kept = new ReplicaFixture(PartitionSettings.DEFAULT, states, List.of(), budgets);
        var brief = new ReplicaFixture(PartitionSettings.DEFAULT, new MemoryPartitionStates(), List.of(), budgets);
        kept.group.leadReady(1);
        brief.group.leadReady(1);
        for (int id = 1; id <= 70; id++) {
            writeAs("User:greedy", kept, id).appended();
        }
        for (int id = 1; id <= 200; id++) {
            writeAs("User:other", brief, id).appended();
            brief.expireProducers();
        }
        assertEquals(
                new Holding("User:greedy", 70, true),
                budgets.producers().limits().getFirst().largest());
    }

    private static Produced writeAs(String owner, ReplicaFixture leader, long producerId) {
        var produced = new Produced();
        var write = new ProduceWrite(
                Batches.of(producerId, 0, 0, 1),
                Acks.QUORUM,
                0,
                leader.clock.inMs(ReplicaFixture.TIMEOUT_MS),
                new WritePipeline(),
                false,
                null,
                produced);
        leader.replica.produce(Copy.of(write).with(ProduceWrite::owner, owner).build());
        leader.group.run();
        leader.group.commitAll();
        return produced;
    }
}
