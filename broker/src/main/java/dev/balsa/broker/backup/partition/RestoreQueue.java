package dev.balsa.broker.backup.partition;

import dev.balsa.broker.backup.partition.RestoreProgress.Cause;
import dev.balsa.broker.backup.partition.RestoreProgress.Delay;
import dev.balsa.broker.cluster.replica.LifecycleDependencies;
import dev.balsa.broker.cluster.replica.ReplicaInitializer;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.RestoreSource;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.objectstore.ObjectStoreFailures;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.LogJournal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the replicas that have to be restored before they start, and restores a bounded number at a time. A replica
 * starts when its log is complete, or as it is once the partition has no restore source. Worker thread only, unless
 * noted.
 */
public final class RestoreQueue implements ReplicaInitializer {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreQueue.class);

    private static final int MAX_ACTIVE = 16;
    private static final int MIN_PERMANENT_REPEATS = 2;

    /** A store that fails only some requests may well recover, so it gets about a minute. */
    private static final int MAX_UNREADABLE_REPEATS = 60;
    /** Downloaded and not yet durable. A larger object is processed alone. */
    public static final long MAX_BUFFERED_BYTES = 16 << 20;

    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final class Waiting {
        final PartitionLog log;
        final Starter starter;

        @Nullable
        ReplicaRestore restore;

        volatile @Nullable RestoreProgress progress;
        boolean isBusy;
        boolean isWriting;
        boolean hasFailed;
        long retryNanos;
        int repeats;
        Runnable whenWritten = () -> {};

        Waiting(PartitionLog log, Starter starter) {
            this.log = log;
            this.starter = starter;
        }
    }

    private final LifecycleDependencies dependencies;
    private final Supplier<MetadataImage> image;
    private final ObjectStorage objects;
    private final long maxBufferedBytes;
    private final Map<RaftGroupId, Waiting> replicas = new ConcurrentSkipListMap<>();
    private final SequencedSet<Waiting> queued = new LinkedHashSet<>();
    private final SequencedSet<Waiting> active = new LinkedHashSet<>();
    private final Map<LogJournal, RestoreWriter> writers = new HashMap<>();
    private final AtomicBoolean isPollDue = new AtomicBoolean();
    private long bufferedBytes;
    private volatile boolean isClosed;

    public RestoreQueue(
            LifecycleDependencies dependencies,
            Supplier<MetadataImage> image,
            ObjectStorage objects,
            long maxBufferedBytes) {
        this.maxBufferedBytes = maxBufferedBytes;
        this.dependencies = dependencies;
        this.image = image;
        this.objects = objects;
    }

    /**
     * Takes a replica that is not running if it may have to be restored. After a crash the metadata can lack its
     * partition for a while. Thread-safe.
     */
    @Override
    public boolean offer(PartitionLog log, Starter starter) {
        RecoveredLog recovered = log.peekRecovered();
        boolean hasMembers = !recovered.baseConfiguration().equals(Configuration.EMPTY)
                || !recovered.configurations().isEmpty();
        PartitionAssignment assignment = image.get().partition(log.descriptor().group());
        if (hasMembers
                || log.descriptor().logId() != Configuration.INITIAL_LOG_ID
                || (assignment != null && source(assignment.partition()).isEmpty())) {
            return false;
        }
        replicas.put(log.descriptor().group(), new Waiting(log, starter));
        return true;
    }

    private Optional<RestoreSource> source(PartitionImage partition) {
        return partition.restoreSource().filter(_ -> partition.replicas().contains(dependencies.self()));
    }

    @Override
    public void abandon(RaftGroupId group, Runnable whenIdle) {
        Waiting replica = replicas.get(group);
        if (replica != null) {
            remove(replica);
        }
        if (replica != null && replica.isWriting) {
            replica.whenWritten = whenIdle;
        } else {
            whenIdle.run();
        }
    }

    /** Returns the replicas that are being built from a backup, and are not running yet. Thread-safe. */
    public List<RestoreProgress> progress() {
        return replicas.values().stream()
                .flatMap(replica -> Stream.ofNullable(replica.progress))
                .toList();
    }

    @Override
    public void close() {
        isClosed = true;
    }

    @Override
    public void poll() {
        if (!replicas.isEmpty() && isPollDue.compareAndSet(false, true)) {
            execute(() -> {
                isPollDue.set(false);
                replicas.values().forEach(this::applyMetadata);
            });
        }
    }

    private void execute(Runnable task) {
        try {
            dependencies.worker().execute(() -> {
                try {
                    if (!isClosed) {
                        task.run();
                        advance();
                    }
                } catch (RuntimeException e) {
                    dependencies.fatal().accept("failed to restore replicas: " + e);
                }
            });
        } catch (RejectedExecutionException e) {
            // The broker is stopping, and the caller may be a journal thread.
            close();
        }
    }

    private void applyMetadata(Waiting replica) {
        boolean isCaughtUp = dependencies.isCaughtUp().getAsBoolean();
        PartitionAssignment assignment =
                image.get().partition(replica.log.descriptor().group());
        if (assignment == null || isClosed) {
            return;
        }
        Optional<RestoreSource> source = source(assignment.partition());
        if (source.isEmpty() || (replica.restore != null && replica.restore.isComplete())) {
            queued.remove(replica);
            active.remove(replica);
            if (!replica.isWriting && replica.log.refreshRecovered()) {
                start(replica, assignment.partition());
            }
        } else if (replica.restore == null && isCaughtUp) {
            // With older metadata, a replica that was removed and added again would become a voter.
            replica.restore = new ReplicaRestore(
                    replica.log,
                    dependencies.producers(),
                    source.get(),
                    assignment.partition().replicas());
            report(replica, Optional.empty());
            queued.add(replica);
        }
    }

    private void start(Waiting replica, PartitionImage partition) {
        remove(replica);
        try {
            replica.starter.start(replica.log, partition);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void remove(Waiting replica) {
        replicas.remove(replica.log.descriptor().group());
        queued.remove(replica);
        active.remove(replica);
        try {
            if (replica.restore != null) {
                replica.restore.close();
            }
        } catch (IOException e) {
            LOG.warn("{}: cannot delete a partly restored file: {}", replica.log, e.toString());
        }
    }

    private void advance() {
        for (Waiting replica : List.copyOf(active)) {
            // A failed replica keeps its place while it waits, which limits the rate of errors.
            if (replica.hasFailed && dependencies.clock().nanos() - replica.retryNanos >= 0) {
                replica.hasFailed = false;
                active.remove(replica);
                queued.add(replica);
            }
        }
        while (active.size() < MAX_ACTIVE && !queued.isEmpty()) {
            active.add(queued.removeFirst());
        }
        for (Waiting replica : active) {
            if (replica.isBusy || replica.hasFailed) {
                continue;
            }
            StoredObject object = Objects.requireNonNull(replica.restore).nextObject();
            if (bufferedBytes > 0 && bufferedBytes + object.getSizeBytes() > maxBufferedBytes) {
                return;
            }
            if (hasSpace(replica, object) && replica.log.diskState().acceptsData()) {
                download(replica, object);
            }
        }
    }

    private boolean hasSpace(Waiting replica, StoredObject object) {
        if (object.getSizeBytes() > Entry.MAX_REGULAR_BYTES) {
            replica.log.expectLargeEntry(Math.toIntExact(object.getSizeBytes()));
        }
        boolean isFull = replica.log.diskState().isFull()
                || dependencies.logs().directories().stream()
                        .filter(directory ->
                                directory.log(replica.log.descriptor().group()) != null)
                        .anyMatch(directory ->
                                directory.space().restorableBytes() < Math.max(bufferedBytes, object.getSizeBytes()));
        if (isFull) {
            fail(replica, "the disk of broker " + dependencies.self().brokerId() + " is too full", Cause.SPACE, 0);
        }
        return !isFull;
    }

    private void download(Waiting replica, StoredObject object) {
        replica.isBusy = true;
        bufferedBytes += object.getSizeBytes();
        Runnable done = () -> {
            replica.isBusy = false;
            replica.isWriting = false;
            bufferedBytes -= object.getSizeBytes();
            replica.whenWritten.run();
        };
        StoredBackupJob job = image.get().backups().runningRestore().orElse(StoredBackupJob.getDefaultInstance());
        boolean isStaged = object.getKey().startsWith(objects.keys().staging(job));
        var _ = objects.read(
                        ObjectStorage.Pool.BACKUP,
                        isStaged ? "" : job.getRestore().getSourceUrl(),
                        (source, _) -> StoredObjects.read(source, object))
                .whenComplete((content, failure) -> execute(() -> {
                    if (failure != null) {
                        onDownloadFailed(replica, failure);
                    }
                    Persist write = failure == null && active.contains(replica) && hasSpace(replica, object)
                            ? accept(replica, content)
                            : null;
                    if (write == null) {
                        done.run();
                    } else {
                        replica.isWriting = true;
                        writers.computeIfAbsent(
                                        dependencies.logs().journalOf(replica.log),
                                        journal -> new RestoreWriter(journal, this::execute))
                                .append(replica.log, write, done);
                    }
                }));
    }

    private void onDownloadFailed(Waiting replica, Throwable thrown) {
        Failure failure = ObjectStoreFailures.of(thrown);
        if (ObjectStoreFailures.isUnreadable(thrown)) {
            fail(replica, failure.message(), Cause.BACKUP, MAX_UNREADABLE_REPEATS);
        } else {
            Cause cause = failure.reason() == ErrorReason.OBJECT_CORRUPT ? Cause.BACKUP : Cause.TRANSIENT;
            fail(replica, failure.message(), cause, MIN_PERMANENT_REPEATS);
        }
    }

    private @Nullable Persist accept(Waiting replica, byte[] content) {
        ReplicaRestore restore = Objects.requireNonNull(replica.restore);
        try {
            Persist write = restore.accept(content);
            report(replica, Optional.empty());
            if (restore.isComplete()) {
                active.remove(replica);
            }
            return write;
        } catch (IOException | RuntimeException e) {
            fail(
                    replica,
                    "broker " + dependencies.self().brokerId() + " cannot write the replica: " + e,
                    e instanceof CorruptEntryException ? Cause.BACKUP : Cause.TRANSIENT,
                    MIN_PERMANENT_REPEATS);
            return null;
        }
    }

    /** @param minRepeats how often the error must recur before its cause is reported */
    private void fail(Waiting replica, String error, Cause cause, int minRepeats) {
        Optional<Delay> before = Optional.ofNullable(replica.progress).flatMap(RestoreProgress::delay);
        if (before.isEmpty()) {
            LOG.warn("{}: the restore is delayed: {}", replica.log, error);
        }
        // A single bad response of the store must not end the restore.
        replica.repeats = before.isPresent() && before.get().message().equals(error) ? replica.repeats + 1 : 0;
        report(replica, Optional.of(new Delay(error, replica.repeats >= minRepeats ? cause : Cause.TRANSIENT)));
        replica.hasFailed = true;
        replica.retryNanos = dependencies.clock().nanos() + RETRY_NANOS;
    }

    private static void report(Waiting replica, Optional<Delay> delay) {
        ReplicaRestore restore = Objects.requireNonNull(replica.restore);
        GroupDescriptor descriptor = replica.log.descriptor();
        replica.progress = new RestoreProgress(
                new PartitionId(descriptor.topic(), descriptor.partition()),
                restore.doneBytes(),
                restore.totalBytes(),
                delay);
    }
}
