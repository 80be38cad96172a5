/**
 * The Raft transport: two gRPC connections per ordered broker pair, which carry batched messages of all groups and
 * leadership announcements. Does not interpret Raft messages.
 */
@NullMarked
package dev.balsa.broker.peer.transport;

import org.jspecify.annotations.NullMarked;
