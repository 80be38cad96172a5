package dev.balsa.log.checkpoint;

import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.replica.ReplicaRegistry;
import dev.balsa.log.write.ControlRequest;
import dev.balsa.log.write.GroupCommit;
import dev.balsa.log.write.SegmentWriter;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;

/**
 * Deletes a group's files once its drop record is durable; deletion is never inferred from missing records. The
 * directory is first moved to {@code dropped/}, where recovery resumes an interrupted deletion. Background thread only.
 */
public final class GroupRemoval {
    private record Removal(ReplicaLog group, CompletableFuture<Void> durable, CompletableFuture<Void> done) {}

    private final ReplicaRegistry replicas;
    private final GroupCommit commit;
    private final SegmentWriter segmentWriter;
    private final Deque<Removal> removals = new ArrayDeque<>();

    public GroupRemoval(ReplicaRegistry replicas, GroupCommit commit, SegmentWriter segmentWriter) {
        this.replicas = replicas;
        this.commit = commit;
        this.segmentWriter = segmentWriter;
    }

    public void begin(ReplicaLog group, CompletableFuture<Void> done) {
        try {
            boolean isKept = replicas.isMarked(group);
            if (isKept) {
                if (group.pendingReset() != null) {
                    // Until then, the tail does not continue the segments.
                    segmentWriter.store(group);
                }
                // Before the drop, since a checkpoint writes a drop record for any dropped group.
                replicas.storeTail(group);
            }
            replicas.drop(group);
            if (isKept) {
                group.segments().closeForKeeping();
            }
        } catch (IOException e) {
            // Without a drop record the log is still there after a restart.
            done.completeExceptionally(new IOException("cannot complete the files of " + group + ": " + e, e));
            return;
        }
        ControlRequest.Drop request = new ControlRequest.Drop(group, new CompletableFuture<>());
        removals.add(new Removal(group, request.done(), done));
        commit.enqueue(request);
    }

    /** Performs the next removal if its drop record is durable; returns whether it did. */
    public boolean step() throws IOException {
        Removal next = removals.peek();
        if (next == null || !next.durable().isDone()) {
            return false;
        }
        if (next.durable().isCompletedExceptionally()) {
            return false;
        }
        replicas.delete(next.group());
        segmentWriter.onRemoved(next.group());
        // Dequeue last, so that a store failure during the deletion still fails the future.
        removals.remove();
        next.done().complete(null);
        return true;
    }

    public void fail(IOException cause) {
        for (Removal removal : removals) {
            removal.done().completeExceptionally(cause);
        }
    }
}
