/** A partition's part in log compaction: the leader decides when to compact, and every replica instructs the cleaner. */
@NullMarked
package dev.balsa.broker.partition.compaction;

import org.jspecify.annotations.NullMarked;
