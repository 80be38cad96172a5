/** The {@code balsa certificate} commands. */
@NullMarked
package dev.balsa.cli.certificate;

import org.jspecify.annotations.NullMarked;
