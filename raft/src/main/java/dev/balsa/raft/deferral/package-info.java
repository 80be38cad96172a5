/**
 * Sends a leader's small appends to a majority first, and to the other followers in batches. Deterministic and
 * single-threaded like the core. {@code docs/internals/raft.md} gives the rules.
 */
@NullMarked
package dev.balsa.raft.deferral;

import org.jspecify.annotations.NullMarked;
