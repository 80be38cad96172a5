package dev.balsa.broker.coordinator.group.host;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coordinator.group.codec.OffsetExporter;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStorage.Pool;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.testing.TestState;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GroupOffsetRow;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.testing.MemoryObjectStore;
import dev.balsa.testing.MemoryStateStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OffsetCaptureTest implements ObjectStorage {
    private static final RaftGroupId GROUP = new RaftGroupId(1);
    private static final int GROUPS = 20_000;

    private final MemoryObjectStore objects = new MemoryObjectStore();
    private final MemoryStateStore rows = new MemoryStateStore();
    private final StoredGroups saved = new StoredGroups(rows, TestState.snapshots(), GROUP, TestState.CACHE_BYTES);

    @Test
    void largeStateIsSplitAndSharesItsUnchangedObjects() throws IOException {
        commit(IntStream.range(0, GROUPS).mapToObj(i -> "group-" + i).toList(), 5);
        CoordinatorCapture capture = capture(List.of());
        commit(List.of("a"), 6);
        objects.setDown(true);
        assertTrue(capture.upload(this, "first/", List.of()).isCompletedExceptionally());
        objects.setDown(false);
        List<StoredObject> first = capture.upload(this, "first/", List.of()).resultNow();
        assertEquals(GROUPS, read(first).size());
        assertTrue(first.size() > 2);

        objects.lose(first.getLast().getKey());
        assertEquals(
                GROUPS + 1,
                read(capture(List.of()).upload(this, "second/", first).resultNow())
                        .size());
        assertEquals(4, objects.contents("second/").size(), "two copies of the changed object and of the lost one");
    }

    @Test
    void offsetsEndAtTheTruncationOfARecovery() throws IOException {
        commit(List.of("g"), 50);
        List<StoredObject> stored = capture(List.of(new LogTruncation(9, 20)))
                .upload(this, "first/", List.of())
                .resultNow();
        assertEquals(20, read(stored).getFirst().getOffset());
    }

    private void commit(List<String> groups, long offset) throws IOException {
        var offsets =
                new TreeMap<>(Map.of(new PartitionKey(new UUID(1, 1), 0), new CommittedOffset(offset, 1, "", 0, 0, 0)));
        List<GroupRecord> records = groups.stream()
                .<GroupRecord>map(group -> new GroupRecord.OffsetsCommitted(group, offsets))
                .toList();
        saved.save(new Checkpoint<>(
                saved.checkpoint().index() + 1, saved.checkpoint().state().apply(records, 1)));
    }

    private CoordinatorCapture capture(List<LogTruncation> truncations) {
        var exporter = new OffsetExporter(GROUP, _ -> truncations);
        return new CoordinatorCapture(
                CompletableFuture.completedFuture(rows.view(StateStore.Family.META, exporter.table())),
                exporter.table(),
                exporter);
    }

    private List<GroupOffsetRow> read(List<StoredObject> stored) throws IOException {
        List<GroupOffsetRow> offsets = new ArrayList<>();
        for (StoredObject object : stored) {
            offsets.addAll(StoredObjects.read(objects, object, CoordinatorRows.parser())
                    .getOffsetsList());
        }
        return offsets;
    }

    @Override
    public String url() {
        return "memory:";
    }

    @Override
    public ObjectKeys keys() {
        return new ObjectKeys("cluster");
    }

    @Override
    public <T> CompletableFuture<T> submit(Pool pool, Task<T> task) {
        try {
            return CompletableFuture.completedFuture(task.run(objects));
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
