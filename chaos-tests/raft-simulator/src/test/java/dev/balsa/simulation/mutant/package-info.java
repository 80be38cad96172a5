/** Mutation tests, which verify that the simulator detects deliberate bugs in the core. Never shipped. */
@NullMarked
package dev.balsa.simulation.mutant;

import org.jspecify.annotations.NullMarked;
