/**
 * The Raft transport: TCP connections of length-prefixed frames, which carry the messages of all groups and leadership
 * announcements. Each ordered pair of brokers has a control connection, and a data connection per event loop. Does not
 * interpret Raft messages.
 */
@NullMarked
package dev.balsa.broker.peer.transport;

import org.jspecify.annotations.NullMarked;
