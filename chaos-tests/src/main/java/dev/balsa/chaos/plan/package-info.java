/** Generates, formats, parses and minimises fault plans. Plans are plain values, independent of any cluster. */
@NullMarked
package dev.balsa.chaos.plan;

import org.jspecify.annotations.NullMarked;
