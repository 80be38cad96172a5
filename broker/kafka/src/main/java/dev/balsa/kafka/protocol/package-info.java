/** The types that all request handlers share, and the codec, whose message classes come from kafka-clients. */
@NullMarked
package dev.balsa.kafka.protocol;

import org.jspecify.annotations.NullMarked;
