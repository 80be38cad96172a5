package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Installs a received snapshot in three steps: stage its chunks, durably reset the log, then replace the application
 * state. Commit delivery pauses from the reset until the end. After a crash in between, the log starts beyond the
 * applied index, and the last step is repeated at startup.
 */
final class SnapshotInstaller {
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final HostedGroup group;
    private final BlockingIo executor;
    private final CommitDelivery delivery;
    private final ArrayDeque<Effects.StageSnapshot> toStage = new ArrayDeque<>();
    private boolean isTaskRunning;
    private boolean isBackingOff;
    private long lastRetryNanos;
    private long resetSeq;
    private @Nullable SnapshotMetadata pendingReset;
    private @Nullable SnapshotMetadata toInstall;

    SnapshotInstaller(HostedGroup group, BlockingIo executor, CommitDelivery delivery) {
        this.group = group;
        this.executor = executor;
        this.delivery = delivery;
    }

    /** The core stages one chunk at a time, so a new request supersedes a queued one. */
    void stage(Effects.StageSnapshot staging) {
        toStage.clear();
        toStage.add(staging);
        if (group.snapshots() == null) {
            group.execute(this::advance);
        } else {
            advance();
        }
    }

    /** Pauses delivery because write {@code seq} discards the log. */
    void onLogResetStarted(long seq, SnapshotMetadata snapshot) {
        resetSeq = seq;
        pendingReset = snapshot;
        toInstall = null;
        delivery.pause();
    }

    void onWriteDurable(long seq) {
        SnapshotMetadata snapshot = pendingReset;
        if (snapshot != null && seq >= resetSeq) {
            pendingReset = null;
            toInstall = snapshot;
            advance();
        }
    }

    /** Resumes an interrupted install: the recovered log starts beyond the applied index. */
    void resume(SnapshotMetadata base) {
        delivery.pause();
        toInstall = base;
        advance();
    }

    boolean isIdle() {
        return toStage.isEmpty() && pendingReset == null && toInstall == null;
    }

    /** Retries a step that failed transiently, or that the executor rejected. */
    void tick(long nowNanos) {
        if (!isBackingOff || nowNanos - lastRetryNanos >= RETRY_NANOS) {
            isBackingOff = false;
            lastRetryNanos = nowNanos;
            advance();
        }
    }

    private void advance() {
        if (isTaskRunning || isBackingOff || !group.isRunning()) {
            return;
        }
        SnapshotMetadata snapshot = toInstall;
        if (snapshot != null) {
            install(snapshot);
        } else if (pendingReset == null && !toStage.isEmpty()) {
            // Never stage during a log reset: that would overwrite the staged snapshot, which crash recovery may need.
            stageNext(toStage.getFirst());
        }
    }

    private void stageNext(Effects.StageSnapshot staging) {
        GroupSnapshots snapshots = group.snapshots();
        if (snapshots == null) {
            onStaged(staging);
            return;
        }
        isTaskRunning = executor.submit(() -> snapshots.stage(staging.chunk()), failure -> {
            onTaskCompleted();
            if (failure != null) {
                onFailure(snapshots, "failed to stage a snapshot chunk", failure);
                return;
            }
            onStaged(staging);
            advance();
        });
        countIfStarted();
    }

    private void onStaged(Effects.StageSnapshot staging) {
        toStage.removeFirstOccurrence(staging);
        Input staged =
                new Input.SnapshotStaged(staging.stagingId(), staging.chunk().end());
        GroupSnapshots snapshots = group.snapshots();
        // The core ignores the input if another transfer has begun meanwhile.
        boolean isFetching = snapshots != null
                && staging.chunk().isLast()
                && snapshots.fetchFiles(() -> group.execute(() -> group.step(staged)));
        if (!isFetching) {
            group.step(staged);
        }
    }

    private void install(SnapshotMetadata snapshot) {
        GroupSnapshots snapshots = group.snapshots();
        if (snapshots == null) {
            onInstalled(snapshot);
            return;
        }
        isTaskRunning = executor.submit(() -> snapshots.install(snapshot), failure -> {
            onTaskCompleted();
            if (failure != null) {
                onFailure(snapshots, "failed to install the snapshot", failure);
                return;
            }
            onInstalled(snapshot);
            advance();
        });
        countIfStarted();
    }

    private void onInstalled(SnapshotMetadata snapshot) {
        if (!snapshot.equals(toInstall)) {
            // A newer snapshot superseded this one before the listener saw it.
            return;
        }
        toInstall = null;
        group.callListener(listener -> listener.onSnapshotInstalled(snapshot));
        delivery.resetTo(snapshot);
    }

    private void onFailure(GroupSnapshots snapshots, String step, IOException failure) {
        if (snapshots.isTransient(failure)) {
            isBackingOff = true;
        } else {
            group.fail(step, failure);
        }
    }

    private void countIfStarted() {
        if (isTaskRunning) {
            group.onReadStarted();
        }
    }

    private void onTaskCompleted() {
        isTaskRunning = false;
        group.onReadCompleted();
    }
}
