/**
 * Consumer group benchmarks on real broker processes. They use gRPC directly, so the results exclude the client
 * library.
 */
@NullMarked
package dev.balsa.bench.consumergroups;

import org.jspecify.annotations.NullMarked;
