/** Starts real clusters, injects faults, and checks that their guarantees hold. */
@NullMarked
package dev.balsa.chaos;

import org.jspecify.annotations.NullMarked;
