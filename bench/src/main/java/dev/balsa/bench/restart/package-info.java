/** Measures a broker's restart time after a crash, on real processes. */
@NullMarked
package dev.balsa.bench.restart;

import org.jspecify.annotations.NullMarked;
