package dev.balsa.broker.partition.state;

import static dev.balsa.broker.partition.state.TestStates.assertSameState;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.GroupSnapshots;
import dev.balsa.raft.runtime.SnapshotReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that installs a snapshot has the same producer state as if it had applied every entry. */
class PartitionSnapshotsTest {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    private static SnapshotMetadata prefixAfter(Entry entry) {
        return new SnapshotMetadata(
                entry.id(), 0, Configuration.EMPTY, AppendState.after(entry).encode());
    }

    private static byte[] read(SnapshotReader reader) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        while (!reader.isAtEnd()) {
            all.writeBytes(reader.read(50));
        }
        return all.toByteArray();
    }

    @Test
    void skipsEntriesAlreadyCoveredBySnapshotState() throws IOException {
        ReplicaFixture leader = new ReplicaFixture();
        leader.group.leadReady(1);
        for (int i = 0; i < 12; i++) {
            leader.produce(Batches.of(100 + i % 3, i < 6 ? 0 : 1, i < 6 ? i / 3 : (i - 6) / 3, 1), Acks.NONE);
        }
        leader.group.commitAll();
        List<Entry> entries = leader.group.entries();
        SnapshotMetadata prefix = prefixAfter(entries.get(4));
        byte[] bytes = read(snapshots(leader).open(prefix));

        // The snapshot must replace the follower's older state completely.
        ReplicaFixture follower = new ReplicaFixture();
        follower.group.receive(entries.subList(0, 3));
        follower.group.commitTo(3);
        snapshots(follower).stage(new SnapshotChunk(prefix, 0, bytes, true));
        snapshots(follower).install(prefix);
        GroupListener listener = follower.replica.listener();
        listener.onSnapshotInstalled(prefix);
        listener.onCommitted(entries.subList(5, 9));
        assertEquals(8, follower.replica.view().highWatermark());
        assertEquals(4, follower.replica.view().logStartOffset(), "the log starts at the snapshot");
        assertEquals(entries.size(), saved(follower.states).appliedIndex(), "nothing before it is applied again");
        listener.onCommitted(entries.subList(9, entries.size()));
        Entry more = entries.getLast();
        assertEquals(
                AppendState.after(more).nextOffset(), follower.replica.view().highWatermark());
        save(leader);
        save(follower);
        assertSameState(saved(leader.states), saved(follower.states));
    }

    @Test
    void followerThatInstallsASnapshotKnowsOpenAndAbortedTransactions() throws IOException {
        ReplicaFixture leader = new ReplicaFixture();
        leader.group.leadReady(1);
        leader.produce(Batches.transactional(1, 0, 0), Acks.QUORUM);
        leader.produce(Batches.transactional(1, 0, 1), Acks.QUORUM);
        leader.produce(Batches.plain("visible"), Acks.QUORUM);
        leader.produce(Batches.transactional(2, 0, 0), Acks.QUORUM);
        var _ = leader.mark(1, 0, false);
        leader.group.commitAll();
        List<Entry> entries = leader.group.entries();
        SnapshotMetadata prefix = prefixAfter(entries.get(1));

        ReplicaFixture follower = new ReplicaFixture();
        follower.group.receive(entries);
        follower.group.commitTo(2);
        snapshots(follower)
                .stage(new SnapshotChunk(prefix, 0, read(snapshots(leader).open(prefix)), true));
        snapshots(follower).install(prefix);
        follower.replica.listener().onSnapshotInstalled(prefix);
        follower.group.leadReady(2);

        ReadOutcome.Found found = follower.readCommitted(1, 1 << 20);
        assertEquals(List.of(EntryFrame.payload(entries.get(3))), found.batches());
        assertEquals(3, found.lastStableOffset());
    }

    private static GroupSnapshots snapshots(ReplicaFixture fixture) {
        return Objects.requireNonNull(fixture.replica.listener().snapshots());
    }

    private static void save(ReplicaFixture fixture) {
        fixture.group.tick(fixture.clock);
        fixture.clock.advanceMs(TimeUnit.NANOSECONDS.toMillis(PartitionSettings.DEFAULT.saveEveryNanos()));
        fixture.group.tick(fixture.clock);
    }

    private static SavedState saved(MemoryPartitionStates states) {
        return states.load(GROUP);
    }

    @Test
    void stateOlderThanTheLogStartIsDroppedAndRebuiltFromTheRetainedLog() throws IOException {
        ReplicaFixture fixture = new ReplicaFixture();
        SnapshotMetadata prefix = new SnapshotMetadata(new EntryId(9, 1), 0, Configuration.EMPTY, new byte[0]);
        fixture.states.replace(
                GROUP,
                TestStates.saved(5, List.of(new ProducerState(1, 0, List.of(new WrittenBatch(0, 0, 3, 4, 5, 1))))));
        snapshots(fixture).install(prefix);
        assertSameState(new SavedState(9, new StateLoss(9, /* isAccepted= */ false).toRows()), saved(fixture.states));
        assertThrows(
                IOException.class, () -> snapshots(fixture).open(prefix), "the replica has not applied this index");
    }

    @Test
    void keepsStateInstalledBeforeCrash() throws IOException {
        MemoryPartitionStates states = new MemoryPartitionStates();
        states.replace(GROUP, TestStates.saved(20, List.of()));
        ReplicaFixture fixture = new ReplicaFixture(PartitionSettings.DEFAULT, states, List.of());
        SnapshotMetadata prefix = new SnapshotMetadata(new EntryId(9, 1), 0, Configuration.EMPTY, new byte[0]);
        snapshots(fixture).install(prefix);
        fixture.replica.listener().onSnapshotInstalled(prefix);
        assertEquals(20, saved(states).appliedIndex());
    }

    /** The tags are those of producers, aborted ranges, compaction, tiered segments and queues. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 16, 17, 18, 19})
    void rejectsAMalformedRowBeforeTheSnapshotReplacesAnything(int tag) throws IOException {
        SnapshotMetadata prefix = new SnapshotMetadata(new EntryId(9, 1), 0, Configuration.EMPTY, new byte[0]);
        byte[] bytes = PartitionSnapshotCodec.encode(new SavedState(9, List.of(StateRow.of(tag, 0, new byte[] {-1}))))
                .readAllBytes();
        GroupSnapshots follower = snapshots(new ReplicaFixture());

        assertThrows(IOException.class, () -> follower.stage(new SnapshotChunk(prefix, 0, bytes, true)));
        assertThrows(IOException.class, () -> follower.install(prefix), "the snapshot is still staged");
    }

    @Test
    void rejectsCorruptSnapshots() throws IOException {
        Random random = new Random(5);
        ProducerState row = new ProducerState(1, 0, List.of(new WrittenBatch(0, 0, 3, 4, 5, 6)));
        byte[] intact =
                PartitionSnapshotCodec.encode(TestStates.saved(7, List.of(row))).readAllBytes();
        List<ProducerRow> decoded = new ArrayList<>();
        assertEquals(
                7,
                PartitionSnapshotCodec.decode(
                        () -> new ByteArrayInputStream(intact), one -> decoded.add(ProducerRow.of(one))));
        assertEquals(List.of(row), decoded);
        for (int i = 0; i < 2_000; i++) {
            byte[] corrupt = java.util.Arrays.copyOf(intact, 1 + random.nextInt(intact.length));
            corrupt[random.nextInt(corrupt.length)] ^= (byte) (1 << random.nextInt(8));
            assertThrows(
                    IOException.class,
                    () -> PartitionSnapshotCodec.decode(() -> new ByteArrayInputStream(corrupt), _ -> {}));
        }
    }
}
