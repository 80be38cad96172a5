/**
 * The state machine of a data partition. {@code PartitionReplica} connects the subpackages {@code produce}, {@code
 * fetch}, {@code producerstate} and {@code retention} to one Raft group. Does not depend on gRPC or the other state
 * machines.
 */
@NullMarked
package dev.balsa.broker.partition;

import org.jspecify.annotations.NullMarked;
