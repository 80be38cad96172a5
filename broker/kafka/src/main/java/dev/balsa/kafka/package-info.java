/** The Kafka listener: an adapter from Kafka's wire protocol to the broker's application layer. */
@NullMarked
package dev.balsa.kafka;

import org.jspecify.annotations.NullMarked;
