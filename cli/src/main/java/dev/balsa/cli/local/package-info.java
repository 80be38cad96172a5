/**
 * {@code balsa up} and {@code balsa down}: runs a cluster as local processes. This package must never signal a process
 * that it did not start.
 */
@NullMarked
package dev.balsa.cli.local;

import org.jspecify.annotations.NullMarked;
