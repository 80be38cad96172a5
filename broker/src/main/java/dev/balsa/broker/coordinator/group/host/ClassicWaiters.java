package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupErrors;
import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The joins that wait for the other members and the syncs that wait for the leader, at most one per member. Responses
 * depend only on committed state, so a member can repeat its request at a new coordinator. Event loop only.
 */
final class ClassicWaiters {
    private final Map<String, Map<String, CoordinatorRequest>> byGroup = new LinkedHashMap<>();

    /** Responds to a decided join or sync, or holds it until the group's phase allows that. */
    void completeOrDelay(CoordinatorRequest command, GroupRequest.Classic request, GroupsState state) {
        if (!tryComplete(command, request, state)) {
            CoordinatorRequest older = byGroup.computeIfAbsent(request.group(), _ -> new LinkedHashMap<>())
                    .put(request.memberId(), command);
            if (older != null) {
                older.fail(GroupErrors.rebalancing().failure());
            }
        }
    }

    void onChanged(String group, GroupsState state) {
        Map<String, CoordinatorRequest> waiting = byGroup.remove(group);
        if (waiting != null) {
            waiting.values()
                    .forEach(command -> completeOrDelay(command, (GroupRequest.Classic) command.request(), state));
        }
    }

    /** Renews the sessions of waiting members, which cannot send heartbeats, unless they have disconnected. */
    void renew(MemberSessions sessions) {
        byGroup.forEach((group, waiting) -> waiting.forEach((memberId, command) -> {
            if (!command.reply().isDone()) {
                sessions.renew(new MemberKey(group, memberId));
            }
        }));
    }

    void failAll(Failure failure) {
        List<CoordinatorRequest> all = new ArrayList<>();
        byGroup.values().forEach(waiting -> all.addAll(waiting.values()));
        byGroup.clear();
        all.forEach(command -> command.fail(failure));
    }

    /** Whether the state of a mixed group's member is the result of this request, and not of another join. */
    private static boolean isCurrent(GroupRequest.Classic request, ClassicMember member) {
        return switch (request) {
            case ClassicJoin join -> join.protocols().equals(member.protocols());
            case ClassicSync sync ->
                sync.generation() == member.generation() && member.syncedEpoch() != ClassicMember.NOT_SYNCED;
            case GroupRequest.ClassicHeartbeat _ -> true;
        };
    }

    private static boolean tryComplete(CoordinatorRequest command, GroupRequest.Classic request, GroupsState state) {
        Group group = state.group(request.group());
        Member member = group == null ? null : group.classicMember(request.memberId());
        if (group == null || member == null) {
            command.fail(GroupErrors.unknownMember(group, request.memberId()).failure());
            return true;
        }
        ClassicGroup classic = group.classic();
        if (classic == null) {
            if (isCurrent(request, member.requireClassic())) {
                command.complete(group);
            } else {
                command.fail(GroupErrors.rebalancing().failure());
            }
            return true;
        }
        boolean isPreparing = classic.phase() == Phase.PREPARING;
        boolean isObsolete = request instanceof ClassicSync sync
                ? isPreparing || sync.generation() != classic.generation()
                : isPreparing && !member.requireClassic().hasJoined();
        if (isObsolete) {
            command.fail(GroupErrors.rebalancing().failure());
        } else if (request instanceof ClassicJoin ? isPreparing : classic.phase() == Phase.COMPLETING) {
            return false;
        } else {
            command.complete(group);
        }
        return true;
    }
}
