/**
 * What the group and transaction coordinators have in common: each is a state machine on the partitions of an internal
 * topic.
 */
@NullMarked
package dev.balsa.broker.coordinator;

import org.jspecify.annotations.NullMarked;
