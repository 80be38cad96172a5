/** Orchestrates a run: cluster startup, workload, faults, healing and the final read. */
@NullMarked
package dev.balsa.chaos.run;

import org.jspecify.annotations.NullMarked;
