package dev.balsa.broker.coordinator.group.state;

import java.util.List;

/**
 * The additional state of a member that uses Kafka's classic protocol. It belongs to a {@link ClassicGroup}, or to a
 * <em>mixed group</em>, which has server-side assignment.
 *
 * @param protocols the assignment protocols that it supports, most preferred first
 * @param hasJoined whether it has asked to be part of the next generation; in a mixed group, whether its sync is due
 * @param assignment what its last sync returned, or would have returned
 * @param generation what its requests must name. In a mixed group, every join starts one for that member alone.
 * @param syncedEpoch the member epoch whose partitions {@code assignment} has, or {@link #NOT_SYNCED}
 */
public record ClassicMember(
        List<Protocol> protocols, boolean hasJoined, Bytes assignment, long generation, long syncedEpoch) {
    public static final long NOT_SYNCED = -1;

    /** @param metadata passed to the leader if the group selects this protocol */
    public record Protocol(String name, Bytes metadata) {}

    public ClassicMember {
        protocols = List.copyOf(protocols);
    }

    ClassicMember unsynced(boolean isJoined, long nextGeneration) {
        return new ClassicMember(protocols, isJoined, assignment, nextGeneration, NOT_SYNCED);
    }

    ClassicMember synced(boolean isJoined, Bytes received, long epoch) {
        return new ClassicMember(protocols, isJoined, received, generation, epoch);
    }

    /** Returns the metadata for a protocol; empty if the member does not support it. */
    public Bytes metadata(String protocol) {
        return protocols.stream()
                .filter(offered -> offered.name().equals(protocol))
                .map(Protocol::metadata)
                .findFirst()
                .orElse(Bytes.EMPTY);
    }
}
