/**
 * Deterministic simulation of whole clusters on one thread: real brokers and logs on simulated disks, networks and
 * clocks, driven by a seed. It shares fault plans, histories and checkers with the process-based harness. A run must
 * not read a real clock, start a thread or block.
 */
@NullMarked
package dev.balsa.chaos.simulated;

import org.jspecify.annotations.NullMarked;
