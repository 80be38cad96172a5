/**
 * Limits of the gRPC client listener: connection and call counts, backpressure on inbound bytes, and eviction of
 * slow clients under memory pressure.
 */
@NullMarked
package dev.balsa.broker.grpc.limits;

import org.jspecify.annotations.NullMarked;
