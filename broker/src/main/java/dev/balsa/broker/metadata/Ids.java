package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.PlacedReplica;
import dev.balsa.proto.internal.v1.Uuid;
import dev.balsa.raft.ReplicaId;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/** Converts ids to and from the messages of {@code ids.proto}. An absent UUID is read as all zeros. */
public final class Ids {
    private Ids() {}

    public static Uuid toMessage(UUID id) {
        return Uuid.newBuilder()
                .setHigh(id.getMostSignificantBits())
                .setLow(id.getLeastSignificantBits())
                .build();
    }

    public static PlacedReplica toMessage(ReplicaId id) {
        return PlacedReplica.newBuilder()
                .setBrokerId(id.brokerId())
                .setIncarnation(toMessage(id.incarnation()))
                .build();
    }

    public static List<PlacedReplica> toMessages(Collection<ReplicaId> ids) {
        return ids.stream().map(Ids::toMessage).toList();
    }

    public static UUID uuid(Uuid message) {
        return new UUID(message.getHigh(), message.getLow());
    }

    public static ReplicaId replica(PlacedReplica message) {
        return new ReplicaId(message.getBrokerId(), uuid(message.getIncarnation()));
    }

    public static List<ReplicaId> replicas(List<PlacedReplica> messages) {
        return messages.stream().map(Ids::replica).toList();
    }
}
