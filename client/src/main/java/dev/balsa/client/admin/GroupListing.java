package dev.balsa.client.admin;

/**
 * A summary of a consumer group.
 *
 * @param state {@code EMPTY}, {@code RECONCILING} or {@code STABLE}
 * @param coordinator broker id
 * @param protocolType empty unless the group uses Kafka's classic protocol; then, for example, {@code consumer}
 */
public record GroupListing(String name, String state, int members, int coordinator, String protocolType) {}
