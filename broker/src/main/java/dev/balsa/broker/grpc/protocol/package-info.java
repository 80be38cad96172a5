/** Error mapping, call headers and unary call handling, shared by the client-facing and the broker-to-broker calls. */
@NullMarked
package dev.balsa.broker.grpc.protocol;

import org.jspecify.annotations.NullMarked;
