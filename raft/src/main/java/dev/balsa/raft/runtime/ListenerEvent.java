package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.RaftStatus;

/** An event awaiting delivery to a {@link GroupListener}. */
sealed interface ListenerEvent {
    record RequestCompleted(Effects.Result result) implements ListenerEvent {}

    record Durable(long durableIndex) implements ListenerEvent {}

    record CommittedTo(long index) implements ListenerEvent {}

    record RoleChanged(RaftStatus status) implements ListenerEvent {}

    record Halted(String reason) implements ListenerEvent {}
}
