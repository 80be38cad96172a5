/** Pure, deterministic partition assignment strategies. Independent of epochs, reconciliation and requests. */
@NullMarked
package dev.balsa.broker.coordinator.group.assign;

import org.jspecify.annotations.NullMarked;
