/**
 * Runs a group coordinator on each partition of the group topic, and holds leader-only state such as sessions and
 * delayed heartbeats. The request logic is in {@code decide}.
 */
@NullMarked
package dev.balsa.broker.coordinator.group.host;

import org.jspecify.annotations.NullMarked;
