/**
 * Clusters of real broker processes, each with its own network address, disk and clock. This package provides the fault
 * mechanisms; {@code nemesis} chooses targets and timing.
 */
@NullMarked
package dev.balsa.chaos.lab;

import org.jspecify.annotations.NullMarked;
