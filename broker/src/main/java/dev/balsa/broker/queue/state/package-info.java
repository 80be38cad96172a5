/** The replicated state of a partition's queues, which every replica derives from QUEUE entries. */
@NullMarked
package dev.balsa.broker.queue.state;

import org.jspecify.annotations.NullMarked;
