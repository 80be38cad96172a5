/** Clients that hold calls and connections, for benchmarks and tests of fairness. */
@NullMarked
package dev.balsa.bench.fairness;

import org.jspecify.annotations.NullMarked;
