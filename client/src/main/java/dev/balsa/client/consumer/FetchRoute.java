package dev.balsa.client.consumer;

/**
 * The destination of a fetch.
 *
 * @param byRack whether the request names the client's rack, so that a follower may serve it and a leader redirect it
 */
record FetchRoute(String endpoint, boolean byRack) {}
