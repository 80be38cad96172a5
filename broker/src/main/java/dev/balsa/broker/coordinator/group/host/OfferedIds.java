package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import java.util.LinkedHashSet;

/**
 * The member ids that clients have received but not yet joined with (KIP-394). They are not replicated: a client whose
 * id is forgotten receives {@code UNKNOWN_MEMBER} and asks for another. Event loop only.
 */
final class OfferedIds {
    private static final int MAX_IDS = 2_000;

    private final LinkedHashSet<MemberKey> offered = new LinkedHashSet<>();

    void add(GroupRequest.ClassicJoin join) {
        offered.add(new MemberKey(join.group(), join.memberId()));
        if (offered.size() > MAX_IDS) {
            offered.removeFirst();
        }
    }

    /** Turns a join with an offered id into that of a new member. */
    GroupRequest resolve(GroupRequest request) {
        return request instanceof GroupRequest.ClassicJoin join
                        && offered.contains(new MemberKey(join.group(), join.memberId()))
                ? join.asNewMember()
                : request;
    }

    /** An id is valid for one join only, so that a member that was removed learns of it. */
    void onApplied(GroupRecord record) {
        if (record instanceof GroupRecord.ClassicMemberStored stored) {
            offered.remove(new MemberKey(stored.group(), stored.profile().id()));
        } else if (record instanceof GroupRecord.MixedMemberJoined joined) {
            offered.remove(new MemberKey(joined.group(), joined.memberId()));
        }
    }
}
