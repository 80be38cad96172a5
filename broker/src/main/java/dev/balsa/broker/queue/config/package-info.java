/** Declares the group options that queues read, and resolves them for one queue. */
@NullMarked
package dev.balsa.broker.queue.config;

import org.jspecify.annotations.NullMarked;
