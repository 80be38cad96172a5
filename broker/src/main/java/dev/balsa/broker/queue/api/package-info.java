/** Queues (share groups). */
@NullMarked
package dev.balsa.broker.queue.api;

import org.jspecify.annotations.NullMarked;
