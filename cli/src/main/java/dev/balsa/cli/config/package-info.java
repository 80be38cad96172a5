/** The commands for run-time options. */
@NullMarked
package dev.balsa.cli.config;

import org.jspecify.annotations.NullMarked;
