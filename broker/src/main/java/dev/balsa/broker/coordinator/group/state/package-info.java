/**
 * Immutable consumer group state and the records that change it. Uses no I/O, clocks, threads or randomness, so
 * replicas that apply the same records are equal.
 */
@NullMarked
package dev.balsa.broker.coordinator.group.state;

import org.jspecify.annotations.NullMarked;
