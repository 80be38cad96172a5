package dev.balsa.broker.peer;

/**
 * The connections that carry client requests to other brokers. Each kind has its own, so that a write never queues
 * behind long polls or their records.
 *
 * @param requests writes and administration
 * @param fetches fetches and offset lookups
 * @param groups requests to group and transaction coordinators
 */
public record ForwardingCalls(PeerCalls requests, PeerCalls fetches, PeerCalls groups) {}
