/**
 * The client library. This package holds the public types shared by all clients. Start at {@code
 * producer.BalsaProducer}, {@code consumer.BalsaConsumer} or {@code admin.BalsaAdmin}.
 *
 * <p>The library depends only on the wire protocol, never on broker internals.
 */
@NullMarked
package dev.balsa.client;

import org.jspecify.annotations.NullMarked;
