/**
 * The composition root: creates, connects and closes storage, replication, state machines and listeners. Start reading
 * at {@code Node} and {@code Broker}. No other broker package depends on this one.
 */
@NullMarked
package dev.balsa.broker.server;

import org.jspecify.annotations.NullMarked;
