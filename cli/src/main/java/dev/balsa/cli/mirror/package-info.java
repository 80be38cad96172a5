/** The commands of {@code balsa mirror}. */
@NullMarked
package dev.balsa.cli.mirror;

import org.jspecify.annotations.NullMarked;
