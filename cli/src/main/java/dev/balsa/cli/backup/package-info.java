/** The {@code balsa backup} commands. */
@NullMarked
package dev.balsa.cli.backup;

import org.jspecify.annotations.NullMarked;
