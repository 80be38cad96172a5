/** Benchmarks of the state that grows with clients and with time. They use gRPC directly. */
@NullMarked
package dev.balsa.bench.growth;

import org.jspecify.annotations.NullMarked;
