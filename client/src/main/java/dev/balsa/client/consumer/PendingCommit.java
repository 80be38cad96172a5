package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.OffsetCommit;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A queued or in-flight commit. It completes once it has a result and all earlier commits are complete. */
final class PendingCommit {
    private final Map<TopicPartition, OffsetAndMetadata> offsets;
    private final List<OffsetCommit> encoded;
    private final @Nullable OffsetCommitCallback callback;
    private final boolean retried;
    private final long sequence;
    private final long startedAtMs;
    private final long deadlineMs;
    private boolean sent;
    private boolean hasResult;
    private boolean complete;
    private @Nullable BalsaException failure;

    /** @param retried whether to retry until the deadline */
    PendingCommit(
            Map<TopicPartition, OffsetAndMetadata> offsets,
            List<OffsetCommit> encoded,
            @Nullable OffsetCommitCallback callback,
            boolean retried,
            long sequence,
            long startedAtMs,
            long deadlineMs) {
        this.offsets = Map.copyOf(offsets);
        this.encoded = encoded;
        this.callback = callback;
        this.retried = retried;
        this.sequence = sequence;
        this.startedAtMs = startedAtMs;
        this.deadlineMs = deadlineMs;
    }

    /** Returns the offsets, bound to the topic ids that their partitions had when the commit was submitted. */
    List<OffsetCommit> encoded() {
        return encoded;
    }

    boolean isRetried() {
        return retried;
    }

    long sequence() {
        return sequence;
    }

    long startedAtMs() {
        return startedAtMs;
    }

    long deadlineMs() {
        return deadlineMs;
    }

    boolean isSent() {
        return sent;
    }

    void markSent() {
        sent = true;
    }

    boolean hasResult() {
        return hasResult;
    }

    /** @param cause null on success */
    void setResult(@Nullable BalsaException cause) {
        hasResult = true;
        failure = cause;
    }

    boolean isComplete() {
        return complete;
    }

    void markComplete() {
        complete = true;
    }

    @Nullable
    BalsaException failure() {
        return failure;
    }

    void invokeCallback() {
        if (callback != null) {
            callback.onComplete(offsets, failure);
        }
    }
}
