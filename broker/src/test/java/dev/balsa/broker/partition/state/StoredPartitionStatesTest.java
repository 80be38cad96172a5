package dev.balsa.broker.partition.state;

import static dev.balsa.broker.partition.state.TestStates.assertSameState;
import static dev.balsa.broker.partition.state.TestStates.saved;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StoredPartitionStatesTest {
    private static final RaftGroupId GROUP = new RaftGroupId(7);
    private static final EntryId AT = new EntryId(40, 3);

    private final MemoryStateStore memory = new MemoryStateStore();
    private final CrashFs disk = new CrashFs(1);
    private final List<String> failed = new ArrayList<>();
    private final StoredPartitionStates store =
            new StoredPartitionStates(memory, new SnapshotFiles(disk, Path.of("/")), Runnable::run, failed::add);

    private static ProducerState producer(long id, long index) {
        return new ProducerState(id, 0, List.of(new WrittenBatch(0, 0, index, 1_000, index, 1)));
    }

    private static SavedState change(long appliedIndex, ProducerState... written) {
        return saved(appliedIndex, List.of(written));
    }

    private static SnapshotChunk chunk(EntryId snapshotId, long position, boolean isLast, int... bytes) {
        byte[] data = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            data[i] = (byte) bytes[i];
        }
        return new SnapshotChunk(
                new SnapshotMetadata(snapshotId, 0, Configuration.EMPTY, new byte[0]), position, data, isLast);
    }

    private StoredPartitionStates reopened(MemoryStateStore survivor) {
        return new StoredPartitionStates(survivor, new SnapshotFiles(disk, Path.of("/")), Runnable::run, problem -> {
            throw new AssertionError(problem);
        });
    }

    @Test
    void onlyFlushedStateIsDurable() throws IOException {
        store.save(GROUP, change(5, producer(1, 5)), () -> {});
        assertEquals(0, store.durableIndex(GROUP));
        store.flush();
        assertEquals(0, store.durableIndex(GROUP), "the database alone may be lost");
        store.flushSoon(GROUP);
        store.writeRequestedSnapshots();
        store.save(GROUP, change(9, producer(2, 9)), () -> {});
        store.load(GROUP);
        assertEquals(5, store.durableIndex(GROUP));
        StoredPartitionStates survivor = reopened(memory.crashed(1));
        assertSameState(saved(5, List.of(producer(1, 5))), survivor.load(GROUP));
        assertEquals(5, survivor.durableIndex(GROUP), "it was read from files that survived");
        store.writeRequestedSnapshots();
        assertEquals(5, store.durableIndex(GROUP), "no flush was requested");
        store.flushSoon(GROUP);
        store.writeRequestedSnapshots();
        assertEquals(9, store.durableIndex(GROUP));
        assertSameState(store.load(GROUP), reopened(new MemoryStateStore()).load(GROUP), "lost database");
        assertSameState(store.load(GROUP), survivor.load(GROUP), "older database");
        store.delete(GROUP);
        assertSameState(SavedState.NONE, reopened(memory).load(GROUP));
        assertEquals(0, store.durableIndex(GROUP));
    }

    @Test
    void snapshotIsStagedAtomically() throws IOException {
        SavedState state = saved(44, List.of());
        int[] bytes = encode(state);
        store.stage(GROUP, chunk(AT, 0, false, bytes[0], bytes[1]));
        assertNull(store.staged(GROUP, AT), "the last chunk is missing");
        store.stage(GROUP, chunk(AT, 2, true, Arrays.copyOfRange(bytes, 2, bytes.length)));
        assertSameState(state, store.staged(GROUP, AT));
        assertNull(store.staged(GROUP, new EntryId(41, 3)), "a different snapshot");
        assertSameState(state, reopened(memory.crashed(99)).staged(GROUP, AT), "durable once complete");
        store.stage(GROUP, chunk(AT, 0, false, 9));
        assertNull(store.staged(GROUP, AT), "a new transfer has started");
    }

    private static int[] encode(SavedState state) throws IOException {
        byte[] bytes = PartitionSnapshotCodec.encode(state).readAllBytes();
        return IntStream.range(0, bytes.length).map(i -> bytes[i]).toArray();
    }

    @Test
    void crashAtAnyBatchOfALargeInstallLeavesAllRowsOfTheSnapshot() throws IOException {
        int count = 20_000;
        store.save(GROUP, change(5, producer(count, 5)), () -> {});
        store.flush();
        SavedState large = saved(
                44, LongStream.range(0, count).mapToObj(id -> producer(id, 41)).toList());
        new SnapshotFiles(disk, Path.of("/")).write(GROUP, 44, () -> PartitionSnapshotCodec.encode(large));
        int before = memory.writes();
        store.load(GROUP);
        int batches = memory.writes() - before;
        assertTrue(batches > 2, "the rows are written in several batches");
        for (int lost = 0; lost <= batches; lost++) {
            StoredPartitionStates survivor = reopened(memory.crashed(lost));
            SavedState loaded = survivor.load(GROUP);
            assertEquals(count, loaded.rows().size() + loaded.evictedRows(), lost + " batches lost");
            assertEquals(producer(count - 1, 41), survivor.find(GROUP, count - 1));
            assertNull(survivor.find(GROUP, count));
        }
    }

    @Test
    void snapshotDurablyReplacesOldState() throws IOException {
        store.save(GROUP, change(5, producer(1, 5)), () -> {});
        store.stage(GROUP, chunk(AT, 0, true, 1));
        SavedState other = saved(44, List.of(producer(2, 41), producer(3, 44)));
        store.replace(GROUP, other);
        assertEquals(44, store.durableIndex(GROUP));
        assertNull(store.staged(GROUP, AT));
        List<String> callbacks = new ArrayList<>();
        store.save(GROUP, change(12, producer(1, 12)), () -> callbacks.add("saved"));
        assertEquals(List.of("saved"), callbacks, "the callback still runs");
        assertSameState(other, store.load(GROUP), "a late change to the replaced state is ignored");
        assertSameState(other, reopened(memory.crashed(99)).load(GROUP));
        store.save(GROUP, change(50, producer(2, 50)), () -> {});
        assertSameState(saved(50, List.of(producer(2, 50), producer(3, 44))), store.load(GROUP));
        assertEquals(List.of(), failed);
    }
}
