package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Dependencies of the group coordinators.
 *
 * @param worker runs blocking disk I/O serially
 * @param fatal stops the broker with the given reason; called on any thread
 */
public record CoordinatorDependencies(
        GroupSettings settings,
        KnownTopics topics,
        Function<RaftGroupId, StoredGroups> stores,
        Executor worker,
        InstantSource wallClock,
        MonotonicClock clock,
        Coordinator.LeaderListener leadership,
        Function<RaftGroupId, TargetAssignment> targetAssignments,
        RetentionDependencies retention,

        Consumer<String> fatal,
        RareBranches branches) {}
