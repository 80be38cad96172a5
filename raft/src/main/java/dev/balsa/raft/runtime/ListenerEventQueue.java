package dev.balsa.raft.runtime;

import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Queues listener events after each step, preserving the order that merged {@link Effects} lose. If a proposal is
 * appended and leadership is lost in one iteration, the listener must see the append first, or it would never complete
 * the request.
 */
final class ListenerEventQueue {
    private final RaftCore core;
    private final Effects effects;
    private final ArrayDeque<ListenerEvent> waiting = new ArrayDeque<>();

    private int resultsSeen;
    private Role role;
    private int term;
    private @Nullable ReplicaId leader;
    private long durableIndex;
    private long committedIndex;
    private boolean halted;

    /** Queues events for the core's recovered state. */
    ListenerEventQueue(RaftCore core, Effects effects) {
        this.core = core;
        this.effects = effects;
        RaftStatus status = core.status();
        role = status.role();
        term = status.term();
        leader = status.leader();
        waiting.add(new ListenerEvent.RoleChanged(status));
        observeProgress();
    }

    /** Call after every step. Queues results, then durable and commit progress, then any role change. */
    void observe() {
        List<Effects.Result> results = effects.results();
        // A halting core clears the iteration's effects. Results already queued remain, followed by the halt event.
        resultsSeen = Math.min(resultsSeen, results.size());
        for (; resultsSeen < results.size(); resultsSeen++) {
            waiting.add(new ListenerEvent.RequestCompleted(results.get(resultsSeen)));
        }
        observeProgress();
        if (effects.isRoleChanged()) {
            observeRole(core.status());
        }
        String reason = effects.haltReason();
        if (reason != null && !halted) {
            halted = true;
            waiting.add(new ListenerEvent.Halted(reason));
        }
    }

    void add(ListenerEvent event) {
        waiting.add(event);
    }

    void onEffectsCleared() {
        resultsSeen = 0;
    }

    @Nullable
    ListenerEvent poll() {
        return waiting.poll();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    private void observeProgress() {
        long durable = core.durableIndex();
        if (durable != durableIndex) {
            durableIndex = durable;
            waiting.add(new ListenerEvent.Durable(durable));
        }
        long committed = Math.min(core.commitIndex(), durable);
        if (committed > committedIndex) {
            committedIndex = committed;
            waiting.add(new ListenerEvent.CommittedTo(committed));
        }
    }

    private void observeRole(RaftStatus status) {
        if (status.role() == role && status.term() == term && Objects.equals(status.leader(), leader)) {
            return;
        }
        role = status.role();
        term = status.term();
        leader = status.leader();
        waiting.add(new ListenerEvent.RoleChanged(status));
    }
}
