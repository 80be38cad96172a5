/**
 * The gRPC front end for clients. Services map {@code balsa.v1} messages to and from the application layer and
 * forward requests to the leader. They hold no request logic and no state.
 */
@NullMarked
package dev.balsa.broker.grpc;

import org.jspecify.annotations.NullMarked;
