/**
 * The comparison with Kafka and, for latency, NATS. All clusters run on this machine and receive the same workloads in
 * turn, each from its own client process.
 */
@NullMarked
package dev.balsa.bench.compare;

import org.jspecify.annotations.NullMarked;
