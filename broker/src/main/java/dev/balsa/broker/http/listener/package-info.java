/** The interface between a broker and the Kafka listener, which lives in a module of its own. */
@NullMarked
package dev.balsa.broker.http.listener;

import org.jspecify.annotations.NullMarked;
