/**
 * Turns coordinator requests into group records, on the leader only. Pure logic: topics and time are inputs, and
 * replication happens elsewhere.
 */
@NullMarked
package dev.balsa.broker.coordinator.group.decide;

import org.jspecify.annotations.NullMarked;
