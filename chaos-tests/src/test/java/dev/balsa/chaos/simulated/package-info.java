/** Tests of simulated clusters. */
@NullMarked
package dev.balsa.chaos.simulated;

import org.jspecify.annotations.NullMarked;
