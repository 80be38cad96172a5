/**
 * The {@code balsa} command line. It accesses a cluster only through {@code dev.balsa.client}; logic that other client
 * applications could use belongs there.
 */
@NullMarked
package dev.balsa.cli;

import org.jspecify.annotations.NullMarked;
