/** Runs benchmark scenarios: parses options, alternates rounds, measures resource usage and reports results. */
@NullMarked
package dev.balsa.bench.runner;

import org.jspecify.annotations.NullMarked;
