/**
 * Mutation tests that verify that chaos runs detect injected bugs. Each mutant is a source edit compiled outside the
 * build and prepended to the class path of that run's brokers.
 */
@NullMarked
package dev.balsa.chaos.mutant;

import org.jspecify.annotations.NullMarked;
