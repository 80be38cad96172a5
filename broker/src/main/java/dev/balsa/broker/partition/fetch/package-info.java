/**
 * The read path of a partition: reads up to the high watermark, offset lookups and waiting for commits.
 */
@NullMarked
package dev.balsa.broker.partition.fetch;

import org.jspecify.annotations.NullMarked;
