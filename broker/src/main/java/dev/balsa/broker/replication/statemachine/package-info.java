/**
 * Runs a replicated state machine on a Raft group: request queueing, batching, ReadIndex, checkpoints, snapshots and
 * log retention. The controller and the group coordinator plug in through {@link
 * dev.balsa.broker.replication.statemachine.StateMachine}. This package does not interpret their records.
 */
@NullMarked
package dev.balsa.broker.replication.statemachine;

import org.jspecify.annotations.NullMarked;
