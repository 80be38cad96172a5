package dev.balsa.broker.testing;

import dev.balsa.broker.controller.StoredImage;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.replication.statemachine.Checkpoint;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.crash.CrashFs;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Persistence helpers for tests that bypass the state machine runtime. */
public final class TestState {
    private TestState() {}

    /** Snapshot files on a new, empty in-memory disk. */
    public static SnapshotFiles snapshots() {
        return new SnapshotFiles(new CrashFs(1), Path.of("/data"));
    }

    /** A loaded image store without a snapshot file. */
    public static StoredImage image(StateStore store, ReplicaId self) {
        StoredImage image = new StoredImage(store, snapshots(), self);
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
}
