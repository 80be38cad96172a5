/** Tests of {@code balsa log}. */
@NullMarked
package dev.balsa.cli.log;

import org.jspecify.annotations.NullMarked;
