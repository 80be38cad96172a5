/**
 * Stores the compacted prefix of a partition: immutable files that replace the oldest segments, and a manifest that
 * lists them. Records are opaque here; the broker's cleaner decides which of them survive.
 */
@NullMarked
package dev.balsa.log.compaction;

import org.jspecify.annotations.NullMarked;
