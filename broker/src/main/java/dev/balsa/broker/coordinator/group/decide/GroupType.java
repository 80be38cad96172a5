package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;

/** The type of a group at its coordinator. One name is either a consumer group or a share group. */
public enum GroupType {
    /** Nothing; a share group without members exists only in the cluster metadata. */
    NONE,
    /** A consumer group of either protocol, or offsets. */
    CONSUMER,
    /** The members of a share group. */
    SHARE;

    public static GroupType of(GroupsState state, String name) {
        Group group = state.group(name);
        if (group == null) {
            return state.pending().of(name).isEmpty() ? NONE : CONSUMER;
        }
        return group.isShare() ? SHARE : CONSUMER;
    }

    /** A consumer group that was created at the same time as a queue of its name keeps working. */
    public static boolean isShare(GroupsState state, String name, TopicCatalog catalog) {
        GroupType type = of(state, name);
        return type == SHARE || (type == NONE && catalog.isShareGroup(name));
    }

    /** Rejects a request that is meant for the other type of group. */
    static void check(GroupsState state, GroupRequest request, TopicCatalog catalog) throws FailureException {
        String name = request.group();
        if (request instanceof GroupRequest.ShareLeave
                || (request instanceof GroupRequest.Heartbeat beat && beat.isShare())) {
            if (of(state, name) == CONSUMER) {
                throw GroupErrors.notShareGroup(name);
            }
        } else if (isShare(state, name, catalog)) {
            switch (request) {
                case GroupRequest.Heartbeat _, GroupRequest.Leave _, GroupRequest.ClassicJoin _ ->
                    throw GroupErrors.notConsumerGroup(ErrorReason.INCONSISTENT_GROUP_PROTOCOL, name);
                case GroupRequest.Commit _,
                        GroupRequest.CommitInTransaction _,
                        GroupRequest.SetOffsets _,
                        GroupRequest.ReplaceOffsets _,
                        GroupRequest.RemoveOffsets _,
                        GroupRequest.RemoveGroup _,
                        GroupRequest.RevokeAll _ -> throw GroupErrors.notConsumerGroup(ErrorReason.UNKNOWN_GROUP, name);
                default -> {}
            }
        }
    }
}
