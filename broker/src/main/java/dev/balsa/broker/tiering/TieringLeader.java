package dev.balsa.broker.tiering;

import dev.balsa.broker.coverage.RareBranch;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.partition.ReplicaContext;
import dev.balsa.broker.replication.retention.EmptySegmentTime;
import dev.balsa.broker.replication.retention.LogRetention;
import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.broker.replication.retention.TieringPolicy;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.tiering.TieringPlan.Step;
import dev.balsa.common.net.Backoff;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.log.entry.ControlPayload;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link TieringPlan} during one term of leadership, one step at a time. Every plan derives from the
 * committed state, so a successor needs nothing from this object. Event loop only.
 */
final class TieringLeader {
    private static final Logger LOG = LoggerFactory.getLogger(TieringLeader.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MAX_RETRY_NANOS = TimeUnit.SECONDS.toNanos(16);

    /** @param sinceNanos from when the age of the lag counts */
    record Progress(long lagBytes, long sinceNanos, Optional<String> error) {
        static final Progress NONE = new Progress(0, 0, Optional.empty());
    }

    private final ReplicaContext replica;
    private final TieringSection section;
    private final UploadQueue uploads;
    private final EmptySegmentTime emptySegment = new EmptySegmentTime();
    private final Supplier<Optional<RetentionPolicy>> policies;
    private volatile Progress progress = Progress.NONE;
    private boolean isClosed;
    private boolean isBusy;
    private boolean isTiered = true;
    private long sleepNanos = Long.MAX_VALUE;

    /** Appends the entry of a completed step. */
    private @Nullable Runnable completed;

    private @Nullable Step failedStep;
    private Optional<String> failure = Optional.empty();
    private int failures;
    private boolean hasJustFailed;
    private long retryNanos;

    /** The id of the running or next upload. It starts with the term, so that it only ever grows. */
    private long uploadId;

    /** A remote segment that is lost and that no replica has, although its records are local. */
    private @Nullable RemoteSegment lost;

    /** The replica must have applied an entry of its term. */
    TieringLeader(ReplicaContext replica, UploadQueue uploads) {
        this.replica = replica;
        this.section = replica.state().section(TieringSection.class);
        this.uploads = uploads;
        this.uploadId = (long) replica.group().status().term() << Integer.SIZE;
        this.policies =
                replica.broker().retention().policies().apply(replica.group().id());
    }

    /** Thread-safe. */
    Progress progress() {
        return progress;
    }

    /**
     * The time until an unchanged log needs the next {@link #advance}. Retention wakes a leader at longer intervals.
     */
    long sleepNanos() {
        return isBusy ? Long.MAX_VALUE : sleepNanos;
    }

    /** False if the last {@link #advance} found that the partition neither uploads nor has remote segments. */
    boolean isTiered() {
        return isTiered;
    }

    /** As {@link RemoteListing#uploadFloor}. */
    long uploadFloor() {
        return isBusy || completed != null || !replica.control().isIdle() ? uploadId : ++uploadId;
    }

    /** Has the local segments uploaded in place of a lost one. */
    void replace(RemoteSegment segment) {
        lost = segment;
        advance();
    }

    void close() {
        isClosed = true;
    }

    void advance() {
        // With no control entry in flight, the applied state is the one that the next entry will meet.
        boolean isIdle = !isBusy && replica.control().isIdle();
        Runnable append = completed;
        if (isIdle && append != null) {
            completed = null;
            sleepNanos = RETRY_NANOS;
            append.run();
        } else if (nextStep(policies.get().orElse(null)) != null && isIdle) {
            isBusy = true;
            uploads.awaitPermit(() -> replica.group().execute(this::onPermit));
        }
    }

    /** Also updates the progress and the time to sleep. */
    private @Nullable Step nextStep(@Nullable RetentionPolicy policy) {
        sleepNanos = Long.MAX_VALUE;
        if (policy == null
                || (policy.tiering().mode() != TieringPolicy.Mode.UPLOAD
                        && section.remote().isEmpty())) {
            progress = Progress.NONE;
            isTiered = false;
            return null;
        }
        isTiered = true;
        // A segment closes only when the next entry is stored, which no event announces.
        boolean isStoring = replica.log().storedIndex() < replica.state().appliedIndex();
        ClusterTime time = replica.broker().retention().clock().now();
        TieringPlan plan = plan(policy, time.expiryMs(policy.tiering().localRetentionMs()), time);
        Optional<String> obstacle = obstacle(policy, plan);
        List<Step> steps = drop().map(List::of).orElse(plan.steps()).stream()
                .filter(step -> obstacle.isEmpty() || !(step instanceof Step.Upload))
                .toList();
        if (failedStep != null && !steps.contains(failedStep)) {
            failedStep = null;
            failure = Optional.empty();
        }
        long nowNanos = replica.broker().clock().nanos();
        publish(plan, obstacle.or(() -> failure), nowNanos, time);
        long backoffNanos = hasJustFailed ? retryNanos - nowNanos : 0;
        long checkMs = replica.broker().retention().settings().checkIntervalMs();
        if (isStoring || !steps.isEmpty()) {
            sleepNanos = Math.max(RETRY_NANOS, backoffNanos);
        } else if (!plan(policy, time.stampMs() + LogRetention.LOOK_AHEAD_CHECKS * checkMs, time)
                .steps()
                .isEmpty()) {
            sleepNanos = Math.max(RETRY_NANOS, TimeUnit.MILLISECONDS.toNanos(checkMs));
        }
        if (steps.isEmpty() || backoffNanos > 0) {
            return null;
        }
        // A step that keeps failing must not block the other.
        return hasJustFailed && steps.getFirst().equals(failedStep) ? steps.getLast() : steps.getFirst();
    }

    private Optional<Step> drop() {
        RemoteSegments remote = section.remote();
        long localOffset = Math.max(remote.localStartOffset(), replica.log().startOffset());
        return Optional.ofNullable(lost)
                .filter(segment -> segment.equals(remote.find(segment.extent().nextOffset() - 1)))
                .map(segment -> segment.extent().nextOffset() - 1)
                .filter(offset -> remote.before(offset).isEmpty()
                        ? localOffset <= remote.startOffset()
                        : localOffset
                                <= remote.before(offset).getLast().extent().nextOffset())
                .map(Step.Drop::new);
    }

    private TieringPlan plan(RetentionPolicy policy, long nowMs, ClusterTime time) {
        List<SegmentExtent> extents = emptySegment.correct(replica.log().segmentExtents(), time);
        TieringPolicy tiering = policy.tiering();
        // Queue state leaves the disk with the local copies of the records.
        boolean hasExcessQueueState =
                replica.broker().retention().settings().queueState().isExceeded(extents, policy);
        return TieringPlan.of(
                hasExcessQueueState ? new TieringPolicy(tiering.mode(), tiering.localRetentionMs(), 0) : tiering,
                section.remote(),
                extents,
                replica.reads().startOffset(),
                nowMs,
                time.plausibleUntilMs());
    }

    /** Returns why the options cannot be followed. */
    private Optional<String> obstacle(RetentionPolicy policy, TieringPlan plan) {
        if (policy.compaction() != null && plan.steps().isEmpty()) {
            return Optional.of(
                    "the partition has tiered records, so it is neither compacted nor uploaded; set cleanup.policy=delete, or"
                            + " delete them with remote.storage.enable=false and remote.log.delete.on.disable=true");
        }
        if (replica.state().compaction().isCompacted()) {
            return Optional.of(
                    "a partition that has been compacted, or rewritten to remove queue state, cannot be tiered; turn"
                            + " remote.storage.enable off, or copy the records to a new topic");
        }
        long remoteOffset = section.remote().endOffset();
        long firstOffset = replica.reads().startOffset();
        if (replica.reads().startsLate()) {
            // An upload from here would make every replica delete its earlier segments, and forget the remote ones.
            return Optional.of("the leader lacks the offsets "
                    + Math.max(remoteOffset, replica.log().deletedOffset()) + " to " + (firstOffset - 1)
                    + ", and serves no earlier ones; start the partition's other brokers or, if no replica has those"
                    + " records, give them up with `balsa topic delete-records --before " + firstOffset + "`");
        }
        return plan.lagBytes() > 0 && uploads.isExhausted()
                ? Optional.of("uploads have stopped, because the leader "
                        + uploads.limit().describe())
                : Optional.empty();
    }

    private void publish(TieringPlan plan, Optional<String> error, long nowNanos, ClusterTime time) {
        long waitedNanos = progress.lagBytes() == 0 ? 0 : nowNanos - progress.sinceNanos();
        long ageNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(0, time.stampMs() - plan.closedMs()));
        progress = new Progress(plan.lagBytes(), nowNanos - Math.min(waitedNanos, ageNanos), error);
    }

    /** Plans again, since the wait for the permit may have been long. */
    private void onPermit() {
        CompletableFuture<Runnable> work = CompletableFuture.completedFuture(() -> {});
        try {
            RetentionPolicy policy = isClosed ? null : policies.get().orElse(null);
            Step step = nextStep(policy);
            if (policy == null || step == null) {
                isBusy = false;
                return;
            }
            work = start(step);
            var _ = work.thenComposeAsync(append -> confirm(step).thenApply(_ -> append), replica.group()::execute)
                    .whenComplete(
                            (append, error) -> replica.group().execute(() -> onDone(step, policy, append, error)));
        } finally {
            var _ = work.whenComplete((_, _) -> uploads.releasePermit());
        }
    }

    /** Returns the action that appends the step's entry. */
    private CompletableFuture<Runnable> start(Step step) {
        ObjectStorage objects = uploads.objects();
        boolean isRetry = hasJustFailed;
        // A retry finds what its predecessor has uploaded.
        long id = isRetry ? uploadId : ++uploadId;
        return switch (step) {
            case Step.Upload(long offset) ->
                objects.submit(ObjectStorage.Pool.UPLOAD, store -> {
                    SegmentUploader uploader = new SegmentUploader(replica.log(), store, objects.keys());
                    if (isRetry) {
                        uploader.probe();
                    }
                    RemoteSegment segment = uploader.upload(offset, id);
                    return () ->
                            append(new TieredPayload.Uploaded(replica.reads().startOffset(), segment));
                });
            case Step.Release(RemoteSegment segment) ->
                (isRetry ? requireAgreement(segment) : CompletableFuture.completedFuture(null))
                        .thenCompose(_ -> objects.<Runnable>submit(ObjectStorage.Pool.UPLOAD, store -> {
                            new SegmentUploader(replica.log(), store, objects.keys()).requireIntact(segment);
                            return () -> append(
                                    new TieredPayload.Released(segment.extent().nextOffset()));
                        }));
            case Step.Drop(long offset) ->
                CompletableFuture.completedFuture(() -> {
                    LOG.warn("{}: uploading the segments from offset {} again, as one is lost", replica.log(), offset);
                    lost = null;
                    append(new TieredPayload.Dropped(offset));
                });
            case Step.Delete(long offset) ->
                CompletableFuture.completedFuture(() -> {
                    LOG.info("{}: tiering is disabled; deleting records before offset {}", replica.log(), offset);
                    replica.control().append(ControlKinds.LOG_START, ControlPayload.logStart(offset));
                });
            case Step.Disable() -> CompletableFuture.completedFuture(() -> append(new TieredPayload.Disabled()));
        };
    }

    /** Spares a retry the download of the segment while the nodes still see different stores. */
    private CompletableFuture<Void> requireAgreement(RemoteSegment segment) {
        return uploads.objects()
                .requireShared(logObject(segment))
                .exceptionallyCompose(
                        error -> Futures.cause(error) instanceof ObjectStoreException e && e.isMissingOrCorrupt()
                                ? CompletableFuture.completedFuture(null)
                                : CompletableFuture.failedFuture(error));
    }

    private StoredObject logObject(RemoteSegment segment) {
        return SegmentUploader.logObject(uploads.objects().keys(), replica.log(), segment);
    }

    private void append(TieredPayload payload) {
        replica.control().append(TieredPayload.KIND, payload.encode());
    }

    /** All steps but an upload give up a copy, so they must not rest on outdated options or on one node's store. */
    private CompletableFuture<Void> confirm(Step step) {
        if (step instanceof Step.Upload) {
            return CompletableFuture.completedFuture(null);
        }
        return replica.broker()
                .retention()
                .metadataBarrier()
                .get()
                .thenCompose(isCurrent -> isCurrent
                        ? CompletableFuture.<Void>completedFuture(null)
                        : CompletableFuture.failedFuture(new IOException("no controller confirms the topic's options")))
                .thenCompose(_ -> step instanceof Step.Release(RemoteSegment segment)
                        ? uploads.objects().requireShared(logObject(segment))
                        : CompletableFuture.completedFuture(null));
    }

    private void onDone(Step step, RetentionPolicy policy, Runnable append, @Nullable Throwable error) {
        isBusy = false;
        if (isClosed) {
            return;
        }
        hasJustFailed = error != null;
        if (error == null) {
            failures = 0;
            completed = () -> {
                if (policies.get().equals(Optional.of(policy))
                        && !replica.state().compaction().isCompacted()) {
                    append.run();
                }
            };
        } else {
            Throwable cause = Futures.cause(error);
            if (cause instanceof ObjectStoreException e && e.kind() == ObjectStoreException.Kind.CORRUPT) {
                replica.broker().retention().branches().mark(RareBranch.UPLOAD_VERIFICATION_FAILED);
                if (step instanceof Step.Release(RemoteSegment segment)) {
                    uploads.objects().suspect(logObject(segment).getKey());
                }
            }
            String message = (step instanceof Step.Upload ? "an upload has failed: " : "segments are not deleted: ")
                    + Objects.requireNonNullElse(cause.getMessage(), cause.toString());
            if (failedStep == null) {
                LOG.warn("{}: {}", replica.log(), message);
            }
            failure = Optional.of(message);
            failedStep = step;
            retryNanos =
                    replica.broker().clock().nanos() + Backoff.exponential(RETRY_NANOS, MAX_RETRY_NANOS, ++failures);
        }
        advance();
    }
}
