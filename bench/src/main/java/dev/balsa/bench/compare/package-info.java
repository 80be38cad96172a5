/**
 * The {@code bench/compare} benchmark against Kafka and, for latency, NATS. All clusters run on this machine and
 * receive the same workloads in turn, each from its own client process. Missed targets are reported, not asserted.
 */
@NullMarked
package dev.balsa.bench.compare;

import org.jspecify.annotations.NullMarked;
