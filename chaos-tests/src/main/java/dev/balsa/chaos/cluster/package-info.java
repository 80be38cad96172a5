/**
 * Clusters of real broker processes, driven through the {@code balsa} command. This package kills the processes it
 * started and cleans up after earlier runs. It must not access broker internals.
 */
@NullMarked
package dev.balsa.chaos.cluster;

import org.jspecify.annotations.NullMarked;
