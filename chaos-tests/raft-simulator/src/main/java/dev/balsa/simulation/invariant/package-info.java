/** Safety invariants, one per class, checked incrementally in every state. Checkers must not modify the cluster. */
@NullMarked
package dev.balsa.simulation.invariant;

import org.jspecify.annotations.NullMarked;
