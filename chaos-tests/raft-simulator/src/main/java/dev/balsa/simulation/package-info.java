/**
 * Deterministic simulation testing: runs a Raft cluster on one thread with seeded fault injection and checks invariants
 * in every state. The seed determines every event, so this code must not read a clock or share state between runs.
 */
@NullMarked
package dev.balsa.simulation;

import org.jspecify.annotations.NullMarked;
