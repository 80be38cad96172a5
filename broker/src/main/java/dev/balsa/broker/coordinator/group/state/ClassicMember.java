package dev.balsa.broker.coordinator.group.state;

import java.util.List;

/**
 * The additional state of a member of a {@link ClassicGroup}.
 *
 * @param protocols the assignment protocols that it supports, most preferred first
 * @param hasJoined whether it has asked to be part of the next generation
 * @param assignment from the leader of the last generation that became stable
 */
public record ClassicMember(List<Protocol> protocols, boolean hasJoined, Bytes assignment) {
    /** @param metadata passed to the leader if the group selects this protocol */
    public record Protocol(String name, Bytes metadata) {}

    public ClassicMember {
        protocols = List.copyOf(protocols);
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
