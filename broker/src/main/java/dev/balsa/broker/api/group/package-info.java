/** Requests of consumer groups: membership, committed offsets, lag and offset resets. */
@NullMarked
package dev.balsa.broker.api.group;

import org.jspecify.annotations.NullMarked;
