/**
 * Failure detection between brokers, which replaces the heartbeats and election timers of single groups, and the
 * pacing of elections. Deterministic and single-threaded like the core. {@code docs/internals/liveness.md} explains
 * the protocol.
 */
@NullMarked
package dev.balsa.raft.liveness;

import org.jspecify.annotations.NullMarked;
