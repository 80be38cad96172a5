package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.replication.reassignment.TargetAssignment;
import dev.balsa.broker.replication.retention.RetentionDependencies;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongPredicate;

/**
 * Dependencies of the transaction coordinators.
 *
 * @param predatesRecovery whether a producer id was allocated before the latest forced recovery
 * @param worker runs blocking disk I/O serially
 * @param leadership notified of each role, term or leader change, on the event loop
 * @param fatal stops the broker with the given reason; called on any thread
 */
public record TransactionDependencies(
        TransactionSettings settings,
        LongPredicate predatesRecovery,
        MarkerSender markers,
        Function<RaftGroupId, StoredTransactions> stores,
        Executor worker,
        InstantSource wallClock,
        MonotonicClock clock,
        Coordinator.LeaderListener leadership,
        Function<RaftGroupId, TargetAssignment> targetAssignments,
        RetentionDependencies retention,
        Consumer<String> fatal,
        RareBranches branches) {}
