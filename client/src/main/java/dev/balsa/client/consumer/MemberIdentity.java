package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.group.GroupMember;
import dev.balsa.client.group.MembershipView;
import dev.balsa.client.net.BrokerFailure;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The member id and the epoch of the last applied assignment. Commits carry this epoch rather than the latest received
 * one; otherwise a stale commit for a partition that was lost and regained would be accepted.
 */
final class MemberIdentity implements Committer.Identity {
    private final String instanceId;
    private @Nullable GroupMember member;
    private String memberId = "";
    private long epoch;
    private boolean subscribed;
    private String lastMemberId = "";
    private long lastEpoch;

    /** @param instanceId empty for dynamic members */
    MemberIdentity(String instanceId) {
        this.instanceId = instanceId;
    }

    @Nullable
    GroupMember member() {
        return member;
    }

    /** A subscribed consumer may commit only as a member. */
    void subscribed(boolean value) {
        subscribed = value;
        if (!value) {
            lastMemberId = "";
            lastEpoch = 0;
        }
    }

    void attach(GroupMember joining) {
        member = joining;
        clear();
    }

    void update(MembershipView view) {
        memberId = view.memberId();
        epoch = view.epoch();
        lastMemberId = memberId;
        lastEpoch = epoch;
    }

    void clear() {
        memberId = "";
        epoch = 0;
    }

    void detach() {
        member = null;
        clear();
    }

    /**
     * A subscribed consumer keeps reporting a membership that it lost, so that the coordinator rejects its
     * transactional offsets. Without a member id they would count as a manual commit, which an empty group accepts.
     */
    ConsumerGroupMetadata metadata(String group) {
        return new ConsumerGroupMetadata(
                group, lastMemberId, lastEpoch, instanceId.isEmpty() ? Optional.empty() : Optional.of(instanceId));
    }

    /** Returns whether the session may have expired. */
    boolean isSessionStale(long nowMs) {
        return member != null && member.isSessionStale(nowMs);
    }

    @Override
    public @Nullable BalsaException rejection() {
        if (member == null) {
            return subscribed ? notAMember("it has not joined yet; call poll() first") : null;
        }
        MembershipView view = member.view();
        BrokerFailure detail = view.detail();
        return switch (view.state()) {
            case FAILED -> detail == null ? notAMember("it failed") : GroupFailures.ofCommit(detail, false);
            case LOST -> notAMember(detail == null ? "it was removed" : detail.message());
            case JOINING, LEFT -> notAMember("it has not joined yet");
            case MEMBER -> epoch > 0 ? null : notAMember("it has no assignment yet");
        };
    }

    private static CommitFailedException notAMember(String cause) {
        return new CommitFailedException(
                "UNKNOWN_MEMBER",
                "the commit was rejected because this consumer is not a member of its group: " + cause);
    }

    @Override
    public String memberId() {
        return member == null ? "" : memberId;
    }

    @Override
    public String instanceId() {
        return member == null ? "" : instanceId;
    }

    @Override
    public long memberEpoch() {
        return epoch;
    }
}
