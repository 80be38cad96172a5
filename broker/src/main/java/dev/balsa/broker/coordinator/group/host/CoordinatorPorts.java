package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.replication.retention.RetentionPorts;
import dev.balsa.raft.GroupId;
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
public record CoordinatorPorts(
        GroupSettings settings,
        KnownTopics topics,
        Function<GroupId, StoredGroups> stores,
        Executor worker,
        InstantSource wallClock,
        MonotonicClock clock,
        Coordinator.LeaderListener leadership,
        Function<GroupId, TargetAssignment> targetAssignments,
        RetentionPorts retention,

        Consumer<String> fatal) {}
