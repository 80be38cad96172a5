/** Benchmarks of the log store in isolation. The fsync and byte counts are machine-independent; the timings are not. */
@NullMarked
package dev.balsa.bench.store;

import org.jspecify.annotations.NullMarked;
