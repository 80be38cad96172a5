/**
 * Real Raft cores on simulated hosts: processes that crash and pause, disks that lose unsynced writes, and a network
 * that delays, drops and duplicates. Correctness checks belong in observers.
 */
@NullMarked
package dev.balsa.simulation.cluster;

import org.jspecify.annotations.NullMarked;
