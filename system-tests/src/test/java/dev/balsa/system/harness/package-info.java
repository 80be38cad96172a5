/** Runs the fault harness against real brokers. */
@NullMarked
package dev.balsa.system.harness;

import org.jspecify.annotations.NullMarked;
