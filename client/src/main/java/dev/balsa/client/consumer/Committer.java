package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.CommitOrder;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.CoordinatorCalls.Retry;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.CommitOffsetsResponse;
import dev.balsa.proto.v1.CommittedOffset;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Commits offsets and runs callbacks in submission order. Commits are pipelined, with sequence numbers that keep an
 * older commit from overwriting a newer one.
 */
final class Committer implements ConsumerEventLoop.Task {
    private static final int MAX_CALLS = 100;

    /** Commits beyond this limit are rejected. */
    private static final int MAX_PENDING = 10_000;

    /** The member identity sent with commits. */
    interface Identity {
        /** Returns the error that prevents committing, or null. */
        @Nullable
        BalsaException rejection();

        /** Empty without membership. */
        String memberId();

        /** Empty for dynamic members. */
        String instanceId();

        long memberEpoch();
    }

    private final ConsumerContext context;
    private final CoordinatorCalls calls;
    private final String group;
    private final Assignment assignment;
    private final ConsumerEventLoop loop;
    private final Identity identity;
    private final Deque<PendingCommit> pending = new ArrayDeque<>();
    private final Deque<PendingCommit> completed = new ArrayDeque<>();
    private final CommitOrder order = new CommitOrder();

    Committer(
            ConsumerContext context,
            CoordinatorCalls calls,
            String group,
            Assignment assignment,
            ConsumerEventLoop loop,
            Identity identity) {
        this.context = context;
        this.calls = calls;
        this.group = group;
        this.assignment = assignment;
        this.loop = loop;
        this.identity = identity;
    }

    /**
     * Queues a commit.
     *
     * @param retried whether to retry until the timeout
     */
    PendingCommit submit(
            Map<TopicPartition, OffsetAndMetadata> offsets,
            @Nullable OffsetCommitCallback callback,
            boolean retried,
            long timeoutMs) {
        long nowMs = context.clock().nowMs();
        // Encode before queueing: an invalid argument must fail this call, not block the commits after it.
        List<OffsetCommit> encoded = offsets.entrySet().stream()
                .map(entry -> toProto(entry.getKey(), entry.getValue()))
                .toList();
        PendingCommit commit =
                new PendingCommit(offsets, encoded, callback, retried, order.nextSequence(), nowMs, nowMs + timeoutMs);
        if (offsets.isEmpty()) {
            commit.setResult(null);
        } else {
            BalsaException rejection = rejection(offsets);
            if (rejection != null) {
                recordResult(commit, rejection);
            } else if (pending.size() >= MAX_PENDING) {
                recordResult(
                        commit,
                        new RetriableCommitFailedException(
                                "THROTTLED", MAX_PENDING + " commits are pending; commit less often", true));
            }
        }
        pending.addLast(commit);
        completeInOrder();
        return commit;
    }

    /**
     * Commits and blocks until this and all earlier commits are complete.
     *
     * @throws BalsaException on failure or timeout
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
        PendingCommit commit = submit(offsets, null, true, Timeouts.toMillis(timeout));
        if (!commit.isComplete()) {
            // Send it first, so that a pending wakeup aborts only the wait.
            loop.flush();
            loop.await(ConsumerEventLoop.withGracePeriod(timeout), commit::isComplete);
        }
        invokeCallbacks();
        BalsaException failure = commit.failure();
        if (failure != null) {
            throw failure;
        } else if (!commit.isComplete()) {
            throw new ClientTimeoutException(
                    "the offset commit timed out after " + Timeouts.toMillis(timeout)
                            + " ms; it may still have succeeded",
                    false);
        }
    }

    /** Returns a marker that completes once all commits submitted so far are complete. */
    PendingCommit barrier() {
        return submit(Map.of(), null, false, 0);
    }

    /** Returns whether no commit is pending. */
    boolean isIdle() {
        return pending.isEmpty();
    }

    /** Sends queued commits up to the in-flight limit. */
    @Override
    public long step(long nowMs) {
        int inFlight = 0;
        boolean any = false;
        // Iterate over a copy: a commit that cannot be sent is removed immediately.
        for (PendingCommit commit : pending.isEmpty() ? pending : new ArrayDeque<>(pending)) {
            if (commit.hasResult()) {
                continue;
            }
            if (++inFlight > MAX_CALLS) {
                break;
            }
            if (!commit.isSent()) {
                send(commit);
                any = true;
            }
        }
        return any ? nowMs : Long.MAX_VALUE;
    }

    private void send(PendingCommit commit) {
        commit.markSent();
        BalsaException rejection = identity.rejection();
        if (rejection != null) {
            // Membership was lost while the commit waited.
            recordResult(commit, rejection);
            completeInOrder();
            return;
        }
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .setMemberId(identity.memberId())
                .setInstanceId(identity.instanceId())
                .setMemberEpoch(identity.memberEpoch())
                .setCommitterId(order.committerId())
                .setCommitSequence(commit.sequence())
                .setNoForward(true)
                .setClusterId(context.cluster().id())
                .addAllOffsets(commit.encoded());
        calls.start(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                request.build(),
                commit.deadlineMs(),
                0,
                commit.isRetried() ? Retry.UNTIL_DEADLINE : Retry.NEVER,
                outcome -> onResponse(commit, outcome));
    }

    private @Nullable BalsaException rejection(Map<TopicPartition, OffsetAndMetadata> offsets) {
        BalsaException rejection = identity.rejection();
        for (var entry : offsets.entrySet()) {
            AssignedPartition assigned = assignment.find(entry.getKey());
            if (rejection == null && assigned != null) {
                rejection = assignment.former().check(assigned, entry.getValue().offset());
            }
        }
        return rejection;
    }

    private OffsetCommit toProto(TopicPartition partition, OffsetAndMetadata offset) {
        AssignedPartition assigned = assignment.find(partition);
        OffsetCommit.Builder commit = OffsetCommit.newBuilder()
                .setTarget(PartitionMessages.toProto(partition))
                .setTopicId(assigned == null || !assigned.isTopicConfirmed() ? "" : assigned.topicId())
                .setOffset(offset.offset())
                .setMetadata(offset.metadata());
        offset.leaderEpoch().ifPresent(commit::setLeaderEpoch);
        return commit.build();
    }

    private void onResponse(PendingCommit commit, Outcome<CommitOffsetsResponse> outcome) {
        BalsaException failure = null;
        if (outcome instanceof Outcome.Failed<CommitOffsetsResponse> failed) {
            failure = GroupFailures.ofCommit(failed.failure(), commit.isRetried());
        } else if (outcome instanceof Outcome.Success<CommitOffsetsResponse> response) {
            for (CommittedOffset committed : response.value().getOffsetsList()) {
                if (committed.hasError() && failure == null) {
                    BrokerFailure rejected = BrokerFailure.of(committed.getError());
                    failure = GroupFailures.ofPartition(rejected);
                }
            }
        }
        recordResult(commit, failure);
        completeInOrder();
    }

    private void recordResult(PendingCommit commit, @Nullable BalsaException failure) {
        commit.setResult(failure);
        context.metrics().recordCommit(failure == null, context.clock().nowMs() - commit.startedAtMs());
    }

    private void completeInOrder() {
        for (PendingCommit first = pending.peekFirst();
                first != null && first.hasResult();
                first = pending.peekFirst()) {
            pending.removeFirst();
            first.markComplete();
            completed.addLast(first);
        }
    }

    /** Runs the callbacks of completed commits. */
    void invokeCallbacks() {
        for (PendingCommit commit = completed.pollFirst(); commit != null; commit = completed.pollFirst()) {
            commit.invokeCallback();
        }
    }
}
