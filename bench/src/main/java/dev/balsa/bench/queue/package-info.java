/** Benchmarks of queues. */
@NullMarked
package dev.balsa.bench.queue;

import org.jspecify.annotations.NullMarked;
