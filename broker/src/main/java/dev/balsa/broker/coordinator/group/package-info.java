/**
 * The consumer group coordinator. {@code state} holds groups and applies records, {@code assign} computes assignments,
 * {@code decide} turns requests into records, {@code codec} serializes, and {@code host} runs it all on a Raft group.
 * Does not depend on partition replicas, the controller or gRPC.
 */
@NullMarked
package dev.balsa.broker.coordinator.group;

import org.jspecify.annotations.NullMarked;
