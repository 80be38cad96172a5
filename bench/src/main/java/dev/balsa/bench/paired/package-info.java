/** Compares builds in short, alternating slices of fixed work on running clusters, which resolves about 5 %. */
@NullMarked
package dev.balsa.bench.paired;

import org.jspecify.annotations.NullMarked;
