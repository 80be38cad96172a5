/**
 * The deterministic simulation engine: simulated time, random streams and a hashed event trace. Must not read a clock,
 * start a thread or depend on Raft.
 */
@NullMarked
package dev.balsa.simulation.engine;

import org.jspecify.annotations.NullMarked;
