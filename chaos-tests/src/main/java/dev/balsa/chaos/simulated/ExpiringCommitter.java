package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.DescribeGroupRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.util.function.BooleanSupplier;

/**
 * Commits an offset for a group of its own, and watches it expire. At times it keeps the group alive as a member, which
 * protects the offset only if it subscribes to that topic.
 */
final class ExpiringCommitter extends ExpiringClient {
    private static final int SESSION_MS = 2_000;
    private static final long HEARTBEAT_MS = 300;

    private final String group;
    private final String otherTopic;
    private final GroupHeartbeatRequest.Builder heartbeat;
    private boolean hasOffset;

    /** The offset was committed, or had a subscriber, at this time or later. */
    private long usedMs;

    ExpiringCommitter(ClientProcess process, WorkloadContext context, ExpiryOracle expiry, String otherTopic) {
        super(process, context, expiry);
        this.group = context.topic() + "-group";
        this.otherTopic = otherTopic;
        this.heartbeat = GroupHeartbeatRequest.newBuilder()
                .setGroup(group)
                .setSessionTimeoutMs(SESSION_MS)
                .setHeartbeatIntervalMs(SESSION_MS / 4);
    }

    @Override
    void round() {
        long expiryMs = expiry.options().offsetsMs();
        if (!hasOffset || random.chance(0.05)) {
            commit(() -> nextRound(expiryMs));
        } else if (random.chance(0.1)) {
            long untilMs = process.nowMs() + random.between(expiryMs / 2, 2 * expiryMs);
            stay(random.chance(0.7), () -> process.nowMs() >= untilMs || isFinishing(), () -> nextRound(expiryMs));
        } else {
            fetch(() -> nextRound(expiryMs));
        }
    }

    private void commit(Runnable then) {
        long invokedMs = process.nowMs();
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder().setGroup(group);
        request.addOffsetsBuilder().setTarget(target);
        ask(OffsetServiceGrpc.getCommitOffsetsMethod(), request.build(), response -> {
            if (!response.getOffsets(0).hasError()) {
                hasOffset = true;
                usedMs = invokedMs;
                then.run();
            }
        });
    }

    private void fetch(Runnable then) {
        ask(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                FetchOffsetsRequest.newBuilder().setGroup(group).build(),
                response -> {
                    if (hasOffset && response.getOffsetsCount() == 0) {
                        hasOffset = false;
                        expiry.onOffsetsExpired("The offset of " + group + " is gone", usedMs);
                    }
                    then.run();
                });
    }

    /** Joins the group, and sends heartbeats until the condition holds. The session then expires. */
    private void stay(boolean subscribes, BooleanSupplier isOver, Runnable then) {
        heartbeat
                .setMemberId("member-" + random.nextLong())
                .setMemberEpoch(0)
                .setSubscription(GroupSubscription.newBuilder().addTopics(subscribes ? context.topic() : otherTopic));
        beat(subscribes, isOver, then);
    }

    private void beat(boolean subscribes, BooleanSupplier isOver, Runnable then) {
        if (isOver.getAsBoolean()) {
            then.run();
            return;
        }
        long sentMs = process.nowMs();
        ask(
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                heartbeat.build(),
                response -> {
                    heartbeat.setMemberEpoch(response.getMemberEpoch()).clearSubscription();
                    // The offset may have expired just before the join.
                    fetch(() -> {
                        usedMs = subscribes ? sentMs : usedMs;
                        pause(HEARTBEAT_MS, () -> beat(subscribes, isOver, then));
                    });
                },
                on(() -> stay(subscribes, isOver, then), ErrorReason.UNKNOWN_MEMBER, ErrorReason.FENCED_MEMBER_EPOCH));
    }

    /** In some runs the offset has to expire although the group has a member. */
    @Override
    void awaitExpiry() {
        if (random.chance(0.3)) {
            stay(false, () -> !hasOffset, this::awaitRemoval);
        } else {
            awaitRemoval();
        }
    }

    private void awaitRemoval() {
        ask(
                GroupServiceGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder().setGroup(group).build(),
                _ -> {},
                on(() -> fetch(this::onExpired), ErrorReason.UNKNOWN_GROUP));
    }
}
