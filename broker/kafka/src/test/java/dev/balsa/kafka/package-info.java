/** Tests of the Kafka listener, against brokers in this process. */
@NullMarked
package dev.balsa.kafka;

import org.jspecify.annotations.NullMarked;
