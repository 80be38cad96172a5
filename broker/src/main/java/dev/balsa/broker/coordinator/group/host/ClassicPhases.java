package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Times the join and sync phases of classic groups. A new leader restarts every timer. Event loop only. */
final class ClassicPhases {
    private record Timer(GroupRequest.PhaseTimeout timeout, long startedNanos) {}

    private final Map<String, Timer> timers = new LinkedHashMap<>();

    ClassicPhases(GroupsState state) {
        state.groups().resident().forEach(group -> onChanged(group.name(), state, 0));
    }

    /** @param elapsedNanos as counted by {@link MemberSessions} */
    void onChanged(String name, GroupsState state, long elapsedNanos) {
        Group group = state.group(name);
        ClassicGroup classic = group == null ? null : group.classic();
        if (classic == null || classic.phase() == ClassicGroup.Phase.STABLE) {
            timers.remove(name);
            return;
        }
        var timeout = new GroupRequest.PhaseTimeout(name, classic.generation(), classic.phase());
        Timer running = timers.get(name);
        if (running == null || !running.timeout().equals(timeout)) {
            timers.put(name, new Timer(timeout, elapsedNanos));
        }
    }

    /** Returns a request for each phase that has outlasted the rebalance timeouts of all its members. */
    List<GroupRequest.PhaseTimeout> overdue(GroupsState state, long elapsedNanos) {
        List<GroupRequest.PhaseTimeout> overdue = new ArrayList<>();
        timers.forEach((name, timer) -> {
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(elapsedNanos - timer.startedNanos());
            Group group = state.group(name);
            if (group != null
                    && group.members().values().stream()
                            .allMatch(member -> waitedMs >= member.profile().rebalanceTimeoutMs())) {
                overdue.add(timer.timeout());
            }
        });
        return overdue;
    }
}
