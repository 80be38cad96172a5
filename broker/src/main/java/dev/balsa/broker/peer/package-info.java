/**
 * Broker-to-broker RPCs, both clients and services: request forwarding, controller requests, partition positions
 * and log repair.
 */
@NullMarked
package dev.balsa.broker.peer;

import org.jspecify.annotations.NullMarked;
