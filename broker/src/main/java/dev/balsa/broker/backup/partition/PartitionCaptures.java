package dev.balsa.broker.backup.partition;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.state.QueueSection;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.proto.internal.v1.PartitionBackupSummary;
import dev.balsa.proto.internal.v1.StoredObject;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the partitions that this broker has captured for a backup, under a lease per cut, and uploads them a few at a
 * time. Thread-safe and non-blocking; futures complete on any thread.
 */
public final class PartitionCaptures {
    public static final int CHUNK_BYTES = 4 << 20;
    private static final int MAX_UPLOADS = 4;
    private static final long BARRIER_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long LEASE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private static final class Cut {
        final Map<PartitionId, Held> partitions = new LinkedHashMap<>();
        long expiryNanos;
        boolean isReleased;
    }

    private static final class Held {
        final PartitionCapture capture;
        /** Kept after a failure, so that the next attempt continues. */
        @Nullable
        PartitionUpload upload;

        @Nullable
        CompletableFuture<PartitionBackupSummary> result;

        long doneBytes;

        Held(PartitionCapture capture) {
            this.capture = capture;
        }
    }

    private record Attempt(
            Cut cut, Held held, PartitionUpload upload, CompletableFuture<PartitionBackupSummary> result) {}

    private final Replicas replicas;
    private final ObjectStorage objects;
    private final BackgroundScheduler scheduler;
    private final ObjLongConsumer<Runnable> timer;
    private final ChunkReader reader;

    // Guarded by this, as is everything that they refer to.
    private final Map<String, Cut> cuts = new HashMap<>();
    private final Queue<Attempt> queued = new ArrayDeque<>();
    private int running;

    /** @param timer runs a short task after a delay in nanoseconds, never within the call */
    public PartitionCaptures(
            Replicas replicas,
            ObjectStorage objects,
            BackgroundScheduler scheduler,
            ObjLongConsumer<Runnable> timer,
            int chunkBytes) {
        this.replicas = replicas;
        this.objects = objects;
        this.scheduler = scheduler;
        this.timer = timer;
        this.reader = new ChunkReader(scheduler, chunkBytes);
    }

    /**
     * Captures a partition that this broker leads, and starts or renews the lease of the cut. The first capture stands,
     * so a delayed duplicate cannot move the cut.
     *
     * @param isTiered as in the options of the backup
     * @return the estimated size in bytes; fails with a {@link Failure} like a linearizable read
     */
    public CompletableFuture<Long> capture(
            String cutId, PartitionId partition, SavedQueues queues, boolean isTiered, long leaseMs) {
        PartitionReplica replica = replicas.find(partition);
        if (replica == null) {
            return Futures.failed(ErrorReason.NO_LEADER, "this broker has no running replica of " + partition);
        }
        Cut cut = open(cutId, leaseMs);
        return replica.afterBarrier(
                        scheduler.nanos() + BARRIER_NANOS, context -> PartitionCapture.of(context, queues, isTiered))
                .thenApply(capture -> {
                    hold(cut, capture);
                    return capture.estimateBytes();
                });
    }

    /** Tells whether a backup has to {@link #captureQueues}. Fails like a linearizable read. */
    public static CompletableFuture<Boolean> hasQueueState(PartitionReplica replica, long deadlineNanos) {
        return replica.afterBarrier(deadlineNanos, context -> {
            QueueSection queues = context.state().section(QueueSection.class);
            return queues.hasQueues() || queues.lostOffset() > 0;
        });
    }

    /** Fails like a linearizable read, or if the replica has lost its state. */
    public static CompletableFuture<SavedQueues> captureQueues(PartitionReplica replica, long deadlineNanos) {
        return replica.afterBarrier(deadlineNanos, context -> {
            Optional<Failure> loss = PartitionQueues.of(replica).lostState();
            if (loss.isPresent()) {
                throw loss.get().toException();
            }
            if (context.state().loss().isPending()) {
                throw context.leadership().notYetReady().toException();
            }
            return context.state().section(QueueSection.class).encode();
        });
    }

    private synchronized Cut open(String cutId, long leaseMs) {
        Cut cut = cuts.computeIfAbsent(cutId, _ -> {
            timer.accept(() -> checkLease(cutId), LEASE_CHECK_NANOS);
            return new Cut();
        });
        renew(cutId, leaseMs);
        return cut;
    }

    private synchronized void hold(Cut cut, PartitionCapture capture) {
        if (cut.isReleased || cut.partitions.putIfAbsent(capture.id(), new Held(capture)) != null) {
            capture.pin().close();
        }
    }

    /** Returns false if the cut is unknown, released or expired. */
    public synchronized boolean renew(String cutId, long leaseMs) {
        Cut cut = cuts.get(cutId);
        if (cut != null) {
            cut.expiryNanos = scheduler.nanos() + TimeUnit.MILLISECONDS.toNanos(leaseMs);
        }
        return cut != null;
    }

    /** Ends the pins and the uploads of a cut. Idempotent. */
    public synchronized void release(String cutId) {
        Cut cut = cuts.remove(cutId);
        if (cut != null) {
            cut.isReleased = true;
            cut.partitions.values().forEach(held -> held.capture.pin().close());
        }
    }

    private synchronized void checkLease(String cutId) {
        Cut cut = cuts.get(cutId);
        if (cut == null || scheduler.nanos() - cut.expiryNanos >= 0) {
            release(cutId);
            return;
        }
        for (Held held : cut.partitions.values()) {
            if (held.capture.log().diskState().isFull()) {
                // Deleting records must free space. The upload fails only if it then misses some.
                held.capture.pin().close();
            }
        }
        timer.accept(() -> checkLease(cutId), LEASE_CHECK_NANOS);
    }

    /** The bytes of a cut that are in the store, including shared objects. */
    public synchronized long doneBytes(String cutId) {
        Cut cut = cuts.get(cutId);
        return cut == null
                ? 0
                : cut.partitions.values().stream()
                        .mapToLong(held -> held.doneBytes)
                        .sum();
    }

    /**
     * Queues the upload of a captured partition. A repeated call shares the result, or continues a failed upload.
     *
     * @param parents descriptions of the partition whose objects may be shared; none of these may be deleted meanwhile
     * @return fails with {@link CaptureLostException} or {@link dev.balsa.log.io.ObjectStoreException}
     */
    public synchronized CompletableFuture<PartitionBackupSummary> upload(
            String cutId, PartitionId partition, String backupId, List<StoredObject> parents) {
        Cut cut = cuts.get(cutId);
        Held held = cut == null ? null : cut.partitions.get(partition);
        if (cut == null || held == null) {
            return CompletableFuture.failedFuture(
                    new CaptureLostException(partition, "its lease has ended or the broker has restarted"));
        }
        CompletableFuture<PartitionBackupSummary> result = held.result;
        if (result == null || result.isCompletedExceptionally()) {
            if (held.upload == null) {
                held.upload = new PartitionUpload(held.capture, reader, objects.keys(), backupId, parents);
            }
            result = new CompletableFuture<>();
            held.result = result;
            queued.add(new Attempt(cut, held, held.upload, result));
            startQueued();
        }
        return result;
    }

    private synchronized void startQueued() {
        for (; running < MAX_UPLOADS && !queued.isEmpty(); running++) {
            Attempt attempt = queued.remove();
            timer.accept(() -> advance(attempt), 0);
        }
    }

    private void advance(Attempt attempt) {
        var _ = submitStep(attempt).whenComplete((outcome, failure) -> {
            if (failure != null) {
                onEnded();
                attempt.result().completeExceptionally(failure);
                return;
            }
            PartitionBackupSummary summary = update(attempt, outcome);
            if (summary == null) {
                timer.accept(
                        () -> advance(attempt),
                        outcome.pauses() ? Math.max(MIN_PAUSE_NANOS, scheduler.delayNanos(BackgroundTask.BACKUP)) : 0);
            } else {
                onEnded();
                attempt.result().complete(summary);
            }
        });
    }

    private synchronized CompletableFuture<PartitionUpload.Outcome> submitStep(Attempt attempt) {
        return attempt.cut().isReleased
                ? CompletableFuture.failedFuture(
                        new CaptureLostException(attempt.held().capture.id(), "its lease has ended"))
                : objects.submit(ObjectStorage.Pool.BACKUP, attempt.upload().nextStep());
    }

    private synchronized @Nullable PartitionBackupSummary update(Attempt attempt, PartitionUpload.Outcome outcome) {
        outcome.update().run();
        Held held = attempt.held();
        held.doneBytes = attempt.upload().doneBytes();
        if (attempt.upload().summary() != null) {
            held.capture.pin().close();
            held.upload = null;
        }
        return attempt.upload().summary();
    }

    private synchronized void onEnded() {
        running--;
        startQueued();
    }
}
