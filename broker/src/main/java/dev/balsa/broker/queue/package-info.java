/** Queues: the delivery and acknowledgement of single records. This package holds their health and metrics. */
@NullMarked
package dev.balsa.broker.queue;

import org.jspecify.annotations.NullMarked;
