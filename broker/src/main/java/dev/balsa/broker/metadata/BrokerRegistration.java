package dev.balsa.broker.metadata;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.proto.internal.v1.BrokerRegistered;
import dev.balsa.raft.ReplicaId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A broker's registration with the controller.
 *
 * @param incarnation identifies its data directory
 * @param listeners those for gRPC and Kafka clients
 * @param peerEndpoint host:port of the peer listener
 * @param rack empty if unset
 * @param controllerOnly whether it hosts no partitions
 * @param features the feature levels that its version supports
 * @param topicDefaults the defaults of topic options in its configuration file
 */
public record BrokerRegistration(
        int id,
        UUID incarnation,
        List<AdvertisedListener> listeners,
        String peerEndpoint,
        String rack,
        boolean controllerOnly,
        FeatureRange features,
        Map<String, String> topicDefaults) {
    public BrokerRegistration {
        listeners = List.copyOf(listeners);
        topicDefaults = Collections.unmodifiableMap(new TreeMap<>(topicDefaults));
    }

    /** The registration of a broker with one plaintext gRPC listener. */
    public BrokerRegistration(
            int id,
            UUID incarnation,
            String endpoint,
            String peerEndpoint,
            String rack,
            boolean controllerOnly,
            FeatureRange features) {
        this(
                id,
                incarnation,
                List.of(new AdvertisedListener("GRPC", ListenerProtocol.GRPC, SecurityProtocol.PLAINTEXT, endpoint)),
                peerEndpoint,
                rack,
                controllerOnly,
                features,
                Map.of());
    }

    /** The registration of a broker of this version with one plaintext gRPC listener. */
    public BrokerRegistration(
            int id, UUID incarnation, String endpoint, String peerEndpoint, String rack, boolean controllerOnly) {
        this(id, incarnation, endpoint, peerEndpoint, rack, controllerOnly, FeatureRange.SUPPORTED);
    }

    /** Returns the host:port for the clients of a listener; empty if this broker has no such listener. */
    public String endpoint(ListenerProtocol protocol, String name) {
        for (AdvertisedListener listener : listeners) {
            if (listener.protocol() == protocol && listener.name().equals(name)) {
                return listener.endpoint();
            }
        }
        return "";
    }

    public ReplicaId replicaId() {
        return new ReplicaId(id, incarnation);
    }

    public static BrokerRegistration of(BrokerRegistered message) {
        return new BrokerRegistration(
                message.getBrokerId(),
                Ids.uuid(message.getIncarnation()),
                message.getListenersList().stream().map(AdvertisedListener::of).toList(),
                message.getPeerEndpoint(),
                message.getRack(),
                message.getControllerOnly(),
                new FeatureRange(message.getMinFeatureLevel(), message.getMaxFeatureLevel()),
                message.getTopicDefaultsMap());
    }

    public BrokerRegistered toMessage() {
        return BrokerRegistered.newBuilder()
                .setBrokerId(id)
                .setIncarnation(Ids.toMessage(incarnation))
                .addAllListeners(
                        listeners.stream().map(AdvertisedListener::toMessage).toList())
                .setPeerEndpoint(peerEndpoint)
                .setRack(rack)
                .setControllerOnly(controllerOnly)
                .setMinFeatureLevel(features.min())
                .setMaxFeatureLevel(features.max())
                .putAllTopicDefaults(topicDefaults)
                .build();
    }
}
