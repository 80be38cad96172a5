/** Measures log compaction on Balsa and on Kafka. */
@NullMarked
package dev.balsa.bench.compaction;

import org.jspecify.annotations.NullMarked;
