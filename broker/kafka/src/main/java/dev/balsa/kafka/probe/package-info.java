/** The client side of the requests that {@code balsa doctor} sends. */
@NullMarked
package dev.balsa.kafka.probe;

import org.jspecify.annotations.NullMarked;
