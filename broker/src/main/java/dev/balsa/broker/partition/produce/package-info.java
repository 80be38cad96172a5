/**
 * The write path of a partition: batch validation, queueing and backpressure, deduplication, offset assignment and
 * acknowledgements.
 */
@NullMarked
package dev.balsa.broker.partition.produce;

import org.jspecify.annotations.NullMarked;
