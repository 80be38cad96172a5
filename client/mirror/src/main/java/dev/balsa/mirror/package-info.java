/**
 * The mirror process, which copies another cluster's topics and groups with their offsets. Start at {@code
 * Mirror}, and see {@code docs/internals/mirroring.md}.
 */
@NullMarked
package dev.balsa.mirror;

import org.jspecify.annotations.NullMarked;
