/** Measures a cluster whose producers offer more than it can take. */
@NullMarked
package dev.balsa.bench.overload;

import org.jspecify.annotations.NullMarked;
