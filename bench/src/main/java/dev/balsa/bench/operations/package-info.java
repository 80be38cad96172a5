/**
 * The {@code bench/operations} benchmarks on real broker processes: startup time, fault recovery and idle overhead.
 * Results are reported, not asserted.
 */
@NullMarked
package dev.balsa.bench.operations;

import org.jspecify.annotations.NullMarked;
