/** Work queues: {@link dev.balsa.client.queue.QueueConsumer} and its workers. */
@NullMarked
package dev.balsa.client.queue;

import org.jspecify.annotations.NullMarked;
