/** Produce requests and streams: validation, ordering, backpressure and producer ids. */
@NullMarked
package dev.balsa.broker.api.produce;

import org.jspecify.annotations.NullMarked;
