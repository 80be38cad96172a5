/** Tests of the pacing of faults. */
@NullMarked
package dev.balsa.chaos.nemesis;

import org.jspecify.annotations.NullMarked;
