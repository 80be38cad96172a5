/**
 * Fault plans and their injection. A plan is generated before the run so that faults can be removed to minimize a
 * failure. Executing a plan must not consume randomness.
 */
@NullMarked
package dev.balsa.simulation.fault;

import org.jspecify.annotations.NullMarked;
