/** Runs a program once per fault, for {@code balsa test}. */
@NullMarked
package dev.balsa.testkit.run;

import org.jspecify.annotations.NullMarked;
