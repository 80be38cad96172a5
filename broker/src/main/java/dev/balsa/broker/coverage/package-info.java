/** Lets the simulator see which of the broker's rare branches its faults reach. */
@NullMarked
package dev.balsa.broker.coverage;

import org.jspecify.annotations.NullMarked;
