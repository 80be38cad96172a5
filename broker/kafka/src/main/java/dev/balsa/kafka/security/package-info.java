/** Authentication of Kafka connections, by certificate or SASL. The application layer authorizes. */
@NullMarked
package dev.balsa.kafka.security;

import org.jspecify.annotations.NullMarked;
