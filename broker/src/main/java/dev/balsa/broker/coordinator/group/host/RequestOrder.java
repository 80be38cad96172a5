package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a join or leave that a later request of the same member has overtaken. Neither has an epoch in Kafka,
 * and a late one would release partitions that the member still consumes. Not replicated: a new leader learns the order
 * from each member's next request. Event loop only.
 */
final class RequestOrder {
    /** More than a client leaves behind on abandoned connections. Beyond it, a proxy has restarted the numbering. */
    private static final int MAX_REJECTIONS = 5;

    private final Map<MemberKey, Latest> latest = new HashMap<>();

    /** @param rejections since the request with this sequence */
    private record Latest(int sequence, int rejections) {
        boolean isAfter(int other) {
            // The shift makes the sign that of the difference modulo 2^31.
            return ((other - sequence) << 1) < 0;
        }
    }

    /** @throws FailureException a retriable error, for which the client no longer waits */
    void check(CoordinatorRequest command) throws FailureException {
        GroupRequest request = command.request();
        boolean changesMembership = request instanceof GroupRequest.Leave
                || request instanceof GroupRequest.ShareLeave
                || request instanceof GroupRequest.ClassicJoin
                || (request instanceof GroupRequest.Heartbeat beat && beat.memberEpoch() == 0);
        MemberKey sender = sender(command);
        if (!changesMembership || sender == null) {
            return;
        }
        Latest known = latest.get(sender);
        if (known == null || !known.isAfter(command.sequence())) {
            return;
        }
        if (known.rejections() == MAX_REJECTIONS) {
            latest.remove(sender);
            return;
        }
        latest.put(sender, new Latest(known.sequence(), known.rejections() + 1));
        throw new FailureException(
                ErrorReason.THROTTLED, "a later request of this member has overtaken this one; retry");
    }

    /** @param state includes the request's decision */
    void onAccepted(CoordinatorRequest command, GroupsState state) {
        MemberKey sender = sender(command);
        if (sender != null && MemberSessions.member(state, sender.group(), sender.memberId()) != null) {
            latest.merge(
                    sender,
                    new Latest(command.sequence(), 0),
                    (known, next) -> known.isAfter(next.sequence()) ? known : next);
        }
    }

    /** @param state includes the uncommitted decisions, by which the member may have joined again */
    void onApplied(GroupRecord record, GroupsState state) {
        String memberId = switch (record) {
            case GroupRecord.MemberRemoved removed -> removed.memberId();
            case GroupRecord.MemberReplaced replaced -> replaced.replacedId();
            case GroupRecord.ClassicMemberStored stored -> stored.replacedId();
            default -> "";
        };
        if (!memberId.isEmpty() && MemberSessions.member(state, record.group(), memberId) == null) {
            latest.remove(new MemberKey(record.group(), memberId));
        }
    }

    /** Returns null unless the request is an ordered one of a member. */
    private static @Nullable MemberKey sender(CoordinatorRequest command) {
        if (command.sequence() < 0) {
            return null;
        }
        return switch (command.request()) {
            case GroupRequest.Heartbeat beat -> new MemberKey(beat.group(), beat.memberId());
            case GroupRequest.Leave leave -> new MemberKey(leave.group(), leave.memberId());
            case GroupRequest.ShareLeave leave -> new MemberKey(leave.group(), leave.memberId());
            case GroupRequest.Classic classic -> new MemberKey(classic.group(), classic.memberId());
            default -> null;
        };
    }
}
