/**
 * What a front end, such as gRPC or the Kafka listener, needs of a broker: the APIs of the core and of the features in
 * one place, and a way to pass its own requests to other brokers.
 */
@NullMarked
package dev.balsa.broker.frontend;

import org.jspecify.annotations.NullMarked;
