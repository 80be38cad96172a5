/**
 * Broker-to-broker RPCs, both clients and services: request forwarding, controller requests, partition positions,
 * health reports, recovery and log repair. Raft messages use {@code transport}.
 */
@NullMarked
package dev.balsa.broker.peer;

import org.jspecify.annotations.NullMarked;
