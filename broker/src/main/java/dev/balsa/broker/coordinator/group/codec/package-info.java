/** Serializes consumer groups for the log and the state store. Contains no coordinator logic. */
@NullMarked
package dev.balsa.broker.coordinator.group.codec;

import org.jspecify.annotations.NullMarked;
