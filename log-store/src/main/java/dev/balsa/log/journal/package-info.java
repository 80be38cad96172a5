/**
 * The shared write-ahead journal with recycled files, whose fsync acknowledges writes. Independent of the segment
 * layout.
 */
@NullMarked
package dev.balsa.log.journal;

import org.jspecify.annotations.NullMarked;
