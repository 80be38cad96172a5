/** The {@code balsa chaos} commands. They live here because this module depends on the CLI, not the reverse. */
@NullMarked
package dev.balsa.chaos.command;

import org.jspecify.annotations.NullMarked;
