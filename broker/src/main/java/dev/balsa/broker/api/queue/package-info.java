/** Queues (share groups). */
@NullMarked
package dev.balsa.broker.api.queue;

import org.jspecify.annotations.NullMarked;
