/** Mutation tests for the log store. Mutants are compiled from edited source text and exist only in these tests. */
@NullMarked
package dev.balsa.log.mutant;

import org.jspecify.annotations.NullMarked;
