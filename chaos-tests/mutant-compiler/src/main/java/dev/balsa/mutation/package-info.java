/** Compiles and loads mutants: deliberate bugs that prove that a test or a checker can fail. Not distributed. */
@NullMarked
package dev.balsa.mutation;

import org.jspecify.annotations.NullMarked;
