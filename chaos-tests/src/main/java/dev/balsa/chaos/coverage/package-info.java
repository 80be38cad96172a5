/** Counts what a run has exercised and checked, and how often its checkers accepted a documented exception. */
@NullMarked
package dev.balsa.chaos.coverage;

import org.jspecify.annotations.NullMarked;
