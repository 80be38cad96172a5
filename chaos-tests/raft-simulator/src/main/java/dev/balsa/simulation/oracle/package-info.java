/** Test oracles: the global committed log and the client histories. The simulated cluster must not access them. */
@NullMarked
package dev.balsa.simulation.oracle;

import org.jspecify.annotations.NullMarked;
