/** The {@code doctor} command, which tests the connections of a client. */
@NullMarked
package dev.balsa.cli.doctor;

import org.jspecify.annotations.NullMarked;
