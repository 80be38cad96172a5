package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import org.jspecify.annotations.Nullable;

/** Creates the errors with which the coordinator rejects requests. */
public final class GroupErrors {
    /** The metadata of a fencing error in a group with server-side assignment: the contested instance id. */
    public static final String INSTANCE_ID = "instance_id";

    private GroupErrors() {}

    /**
     * Returns the member after validating its id and epoch.
     *
     * @param instanceId empty if omitted
     */
    static Member requireMember(@Nullable Group group, String memberId, String instanceId, long memberEpoch)
            throws FailureException {
        Member member = group == null || group.classicMember(memberId) != null ? null : group.member(memberId);
        if (member == null) {
            // Only recently replaced member ids are kept, but the current holder of an instance id is always known.
            throw group != null && group.instance(instanceId) != null
                    ? fencedInstance().failure().with(INSTANCE_ID, instanceId).toException()
                    : unknownMember(group, memberId);
        }
        if (memberEpoch < member.joinEpoch() || memberEpoch > member.epoch()) {
            throw new FailureException(
                    ErrorReason.FENCED_MEMBER_EPOCH,
                    "epoch " + memberEpoch + " is invalid for this member, which joined in epoch " + member.joinEpoch()
                            + " and is now in epoch " + member.epoch() + "; drop all partitions and join again");
        }
        return member;
    }

    /** Returns the error for a missing member, which is a fencing error if it was replaced. */
    public static FailureException unknownMember(@Nullable Group group, String memberId) {
        if (group != null && group.successorOf(memberId) != null) {
            return fencedInstance();
        }
        return new FailureException(
                ErrorReason.UNKNOWN_MEMBER,
                "the group has no member " + TopicName.quoted(memberId) + "; drop all partitions and join again");
    }

    static FailureException fencedInstance() {
        return new FailureException(
                ErrorReason.FENCED_INSTANCE_ID,
                "another process has joined with this member's instance id; stop, or use another instance id");
    }

    public static FailureException rebalancing() {
        return new FailureException(ErrorReason.REBALANCE_IN_PROGRESS, "the group is rebalancing; join it again");
    }

    static FailureException full(Group group) {
        return new FailureException(
                ErrorReason.GROUP_FULL,
                "the group has " + group.members().size() + " members, the limit set by group.max.size");
    }

    public static FailureException notShareGroup(String group) {
        return new FailureException(
                ErrorReason.INCONSISTENT_GROUP_PROTOCOL,
                TopicName.quoted(group)
                        + " is a consumer group, not a share group; use another name, or run `balsa group delete`");
    }

    public static FailureException notConsumerGroup(ErrorReason reason, String group) {
        return new FailureException(
                reason,
                TopicName.quoted(group)
                        + " is a share group, not a consumer group; use another name, or manage it with `balsa queue`");
    }

    static FailureException unknownGroup(String group) {
        return new FailureException(
                ErrorReason.UNKNOWN_GROUP,
                "there is no group " + TopicName.quoted(group) + "; a group is created by its first member or commit");
    }

    public static FailureException notEmpty(Group group) {
        return new FailureException(
                ErrorReason.GROUP_NOT_EMPTY,
                "group " + TopicName.quoted(group.name()) + " has "
                        + group.members().size() + " members; stop them first");
    }

    /** Returns the error for a partition whose committed offset depends on the outcome of a transaction. */
    public static Failure unstable() {
        return Failure.of(
                ErrorReason.UNSTABLE_OFFSET,
                "the group has offsets in a transaction that has not ended; retry after it commits, aborts or times out");
    }

    static FailureException invalid(String message) {
        return FailureException.invalid(message);
    }
}
