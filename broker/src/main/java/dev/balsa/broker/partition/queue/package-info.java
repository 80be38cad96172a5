/** The leader's side of a partition's queues: it locks, delivers, retries and dead-letters records. */
@NullMarked
package dev.balsa.broker.partition.queue;

import org.jspecify.annotations.NullMarked;
