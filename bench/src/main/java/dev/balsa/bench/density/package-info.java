/** Measures what many mostly idle partitions cost on real broker processes. */
@NullMarked
package dev.balsa.bench.density;

import org.jspecify.annotations.NullMarked;
