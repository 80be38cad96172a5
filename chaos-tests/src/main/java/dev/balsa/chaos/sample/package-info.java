/** Synthetic histories without anomalies, for previewing reports and benchmarking the checkers. */
@NullMarked
package dev.balsa.chaos.sample;

import org.jspecify.annotations.NullMarked;
