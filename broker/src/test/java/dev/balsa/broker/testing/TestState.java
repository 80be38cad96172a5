package dev.balsa.broker.testing;

import dev.balsa.broker.controller.StoredImage;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.replication.statemachine.CachedTable;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/** Persistence helpers for tests that bypass the state machine runtime. */
public final class TestState {
    /** Holds one or two idle values, so that tests read most of them from the store. */
    public static final long CACHE_BYTES = 1_500;

    private TestState() {}

    /** Snapshot files on a new, empty in-memory disk. */
    public static SnapshotFiles snapshots() {
        return new SnapshotFiles(new CrashFs(1), Path.of("/data"));
    }

    /** A loaded image store without a snapshot file. */
    public static StoredImage image(StateStore store, ReplicaId self) {
        StoredImage image = new StoredImage(store, snapshots(), self, FeatureRange.SUPPORTED);
        try {
            image.load();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return image;
    }

    /** Checkpoints a metadata change together with its replica tasks. */
    public static void save(StoredImage store, MetadataDelta delta) throws IOException {
        store.addTasks(delta);
        store.save(new Checkpoint<>(delta.image().version(), delta.image()));
    }

    /** Returns all values of a table, including the evicted ones, by name. */
    public static <V> List<V> values(CachedTable<V> table) {
        return StreamSupport.stream(table.valuesAfter("").spliterator(), false).toList();
    }

    /** Returns a value that is equal for equal states, whichever of their groups are in the heap. */
    public static List<Object> content(GroupsState state) {
        return List.of(
                values(state.groups()),
                state.groups().sizes().count(),
                state.groups().sizes().bytes(),
                state.pending(),
                state.epochFloor(),
                state.lastTimeMs(),
                state.metadataVersion());
    }
}
