/** Simulated clients and the broker logic that turns commits into responses. Contains no correctness checks. */
@NullMarked
package dev.balsa.simulation.workload;

import org.jspecify.annotations.NullMarked;
