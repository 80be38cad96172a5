package dev.balsa.raft;

import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a replica by broker id and data directory incarnation. A broker whose disk was wiped gets a new
 * incarnation and is a different replica, which must never vote as the old one (Raft paper, section 8; KIP-853
 * directory ids).
 */
public record ReplicaId(int brokerId, UUID incarnation) implements Comparable<ReplicaId> {
    /** Orders other replicas on a ring of broker ids that starts after this one: the next has the lowest distance. */
    public long ringDistanceTo(ReplicaId other) {
        return Integer.toUnsignedLong(other.brokerId - brokerId);
    }

    /** Hand-written because it runs for every message and the generated version is several times slower. */
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || (other instanceof ReplicaId(int otherBroker, UUID otherIncarnation)
                        && brokerId == otherBroker
                        && incarnation.equals(otherIncarnation));
    }

    @Override
    public int hashCode() {
        return 31 * incarnation.hashCode() + brokerId;
    }

    @Override
    public int compareTo(ReplicaId other) {
        int byBroker = Integer.compare(brokerId, other.brokerId);
        return byBroker != 0 ? byBroker : incarnation.compareTo(other.incarnation);
    }

    @Override
    public String toString() {
        return brokerId + "/" + incarnation.toString().substring(0, 8);
    }
}
