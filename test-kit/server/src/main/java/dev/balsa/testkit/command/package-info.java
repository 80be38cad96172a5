/** The commands {@code balsa test-cluster} and {@code balsa test}. */
@NullMarked
package dev.balsa.testkit.command;

import org.jspecify.annotations.NullMarked;
