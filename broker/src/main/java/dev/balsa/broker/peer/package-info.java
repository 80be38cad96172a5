/**
 * The interfaces through which all layers above call other brokers and serve their calls, and the connections for them.
 * The package {@code grpc} implements the interfaces. Raft messages use {@code transport}.
 */
@NullMarked
package dev.balsa.broker.peer;

import org.jspecify.annotations.NullMarked;
