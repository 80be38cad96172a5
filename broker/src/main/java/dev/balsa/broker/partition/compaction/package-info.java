/**
 * Log compaction. The leader decides when to compact, and the log cleaner builds each replica's compacted prefix from
 * its segments or copies it from peers. See {@code docs/internals/compaction.md}.
 */
@NullMarked
package dev.balsa.broker.partition.compaction;

import org.jspecify.annotations.NullMarked;
