/** Connections: framing, request order, memory accounting and timeouts. */
@NullMarked
package dev.balsa.kafka.network;

import org.jspecify.annotations.NullMarked;
