/**
 * An in-memory file system that loses whatever POSIX allows, for crash tests and simulated clusters. Not for production
 * use.
 */
@NullMarked
package dev.balsa.log.crash;

import org.jspecify.annotations.NullMarked;
