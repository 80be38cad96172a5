package dev.balsa.raft.runtime;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.SnapshotChunk;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Reads snapshots for a leader's peers: one per peer and few in total, since an open snapshot keeps storage from
 * reclaiming old versions. A request that cannot be served completes with null and the core retries it.
 */
final class SnapshotReads {
    private static final System.Logger LOG = System.getLogger(SnapshotReads.class.getName());

    /** Limit on concurrent transfers. */
    static final int MAX_OPEN = 4;

    /** A snapshot not read for this long is closed. The core then restarts the transfer. */
    static final int MAX_IDLE_TICKS = 1_200;

    private static final class OpenSnapshot {
        final long session;
        final SnapshotMetadata snapshot;
        final SnapshotReader reader;
        boolean isReading;
        boolean isCancelled;
        int idleTicks;

        OpenSnapshot(long session, SnapshotMetadata snapshot, SnapshotReader reader) {
            this.session = session;
            this.snapshot = snapshot;
            this.reader = reader;
        }
    }

    private final HostedGroup group;
    private final BlockingIo executor;
    private final CatchUpThrottle throttle;
    private final Map<ReplicaId, OpenSnapshot> openSnapshots = new LinkedHashMap<>();
    private final List<Effects.ReadSnapshot> deferred = new ArrayList<>();

    SnapshotReads(HostedGroup group, BlockingIo executor, CatchUpThrottle throttle) {
        this.throttle = throttle;
        this.group = group;
        this.executor = executor;
    }

    void submit(Effects.ReadSnapshot read) {
        GroupSnapshots snapshots = group.snapshots();
        if (snapshots == null) {
            // The snapshot has only metadata. Complete it asynchronously, because the core's effects are being
            // iterated.
            group.execute(() -> complete(read, SnapshotChunk.metadataOnly(group.base())));
            return;
        }
        OpenSnapshot open = openSnapshots.get(read.forPeer());
        if (open == null || open.session != read.session()) {
            open = read.position() == 0 ? open(snapshots, read) : null;
        }
        if (open == null) {
            group.execute(() -> complete(read, null));
        } else {
            start(open, read);
        }
    }

    private @Nullable OpenSnapshot open(GroupSnapshots snapshots, Effects.ReadSnapshot read) {
        close(read.forPeer());
        SnapshotMetadata snapshot = snapshots.isAtLogStart() ? group.base() : group.appliedSnapshot();
        if (snapshot == null || openSnapshots.size() >= MAX_OPEN) {
            return null;
        }
        try {
            OpenSnapshot open = new OpenSnapshot(read.session(), snapshot, snapshots.open(snapshot));
            openSnapshots.put(read.forPeer(), open);
            return open;
        } catch (IOException e) {
            LOG.log(Level.WARNING, () -> group.id() + " failed to open a snapshot; will retry: " + e);
            return null;
        }
    }

    private void start(OpenSnapshot open, Effects.ReadSnapshot read) {
        open.idleTicks = 0;
        int acquiredBytes = group.isThrottled(read.forPeer()) ? read.maxBytes() : 0;
        if (acquiredBytes > 0 && !throttle.tryAcquire(acquiredBytes)) {
            deferred.add(read);
            return;
        }
        AtomicReference<byte[]> bytes = new AtomicReference<>(new byte[0]);
        boolean isStarted = executor.submit(() -> bytes.set(open.reader.read(read.maxBytes())), failure -> {
            open.isReading = false;
            if (acquiredBytes > 0) {
                throttle.release(acquiredBytes - bytes.get().length);
            }
            group.onReadCompleted();
            boolean isLast = failure != null || open.isCancelled || open.reader.isAtEnd();
            SnapshotChunk chunk = failure != null || open.isCancelled
                    ? null
                    : new SnapshotChunk(open.snapshot, read.position(), bytes.get(), isLast);
            if (failure != null) {
                LOG.log(Level.WARNING, () -> group.id() + " failed to read a snapshot for " + read.forPeer(), failure);
            }
            if (isLast) {
                openSnapshots.remove(read.forPeer(), open);
                open.reader.close();
            }
            complete(read, chunk);
        });
        if (isStarted) {
            open.isReading = true;
            group.onReadStarted();
        } else {
            throttle.release(acquiredBytes);
            deferred.add(read);
        }
    }

    private void complete(Effects.ReadSnapshot read, @Nullable SnapshotChunk chunk) {
        group.step(new Input.SnapshotRead(read.forPeer(), read.session(), chunk));
    }

    boolean isIdle() {
        return deferred.isEmpty() && openSnapshots.isEmpty();
    }

    void tick(boolean isLeader) {
        List<Effects.ReadSnapshot> retries = List.copyOf(deferred);
        deferred.clear();
        if (isLeader) {
            retries.forEach(this::submit);
        }
        for (Map.Entry<ReplicaId, OpenSnapshot> entry : List.copyOf(openSnapshots.entrySet())) {
            if (!isLeader || ++entry.getValue().idleTicks > MAX_IDLE_TICKS) {
                close(entry.getKey());
            }
        }
    }

    void closeAll() {
        deferred.clear();
        List.copyOf(openSnapshots.keySet()).forEach(this::close);
    }

    private void close(ReplicaId peer) {
        OpenSnapshot open = openSnapshots.remove(peer);
        if (open == null) {
            return;
        }
        open.isCancelled = true;
        if (!open.isReading) {
            open.reader.close();
        }
    }
}
