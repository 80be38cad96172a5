package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;

/** Binds the members of share groups to their principals. Their ids are no secret: a description lists them. */
public final class ShareMembers {
    private ShareMembers() {}

    static void checkPrincipal(GroupsState state, GroupRequest request) throws FailureException {
        if (!isForeign(state, request)) {
            return;
        }
        throw request instanceof GroupRequest.Heartbeat || request instanceof GroupRequest.ShareLeave
                ? new FailureException(
                        ErrorReason.GROUP_AUTHORIZATION_FAILED,
                        "the member id belongs to another principal; join with a new member id")
                : new FailureException(
                        ErrorReason.UNKNOWN_MEMBER,
                        "the member belongs to a share group; close its consumer, or wait for its session to expire");
    }

    /** Whether the request names a member of a share group, and does not come from that member's principal. */
    public static boolean isForeign(GroupsState state, GroupRequest request) {
        return switch (request) {
            case GroupRequest.Heartbeat beat -> isForeign(state, beat.group(), beat.memberId(), beat.sharePrincipal());
            case GroupRequest.ShareLeave leave -> isForeign(state, leave.group(), leave.memberId(), leave.principal());
            case GroupRequest.RemoveMember remove -> isForeign(state, remove.group(), remove.memberId(), "");
            case GroupRequest.Classic classic -> isForeign(state, classic.group(), classic.memberId(), "");
            default -> false;
        };
    }

    private static boolean isForeign(GroupsState state, String name, String memberId, String principal) {
        // A group with members is resident, so this never reads the state database.
        Group group = state.groups().getResident(name);
        Member member = group == null ? null : group.member(memberId);
        return member != null
                && member.profile().isShare()
                && !member.profile().sharePrincipal().equals(principal);
    }
}
