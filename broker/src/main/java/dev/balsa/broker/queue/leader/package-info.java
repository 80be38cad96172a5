/** The leader's side of a partition's queues: it locks, delivers, retries and dead-letters records. */
@NullMarked
package dev.balsa.broker.queue.leader;

import org.jspecify.annotations.NullMarked;
