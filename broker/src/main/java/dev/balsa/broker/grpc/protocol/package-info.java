/**
 * Error mapping, common messages and unary call handling, shared by the client-facing and the broker-to-broker
 * gRPC services.
 */
@NullMarked
package dev.balsa.broker.grpc.protocol;

import org.jspecify.annotations.NullMarked;
