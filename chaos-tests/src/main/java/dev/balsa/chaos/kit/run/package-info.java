/** Runs a program once per fault, for {@code balsa test}. */
@NullMarked
package dev.balsa.chaos.kit.run;

import org.jspecify.annotations.NullMarked;
