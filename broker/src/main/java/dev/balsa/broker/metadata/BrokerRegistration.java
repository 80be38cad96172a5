package dev.balsa.broker.metadata;

import dev.balsa.proto.internal.v1.BrokerRegistered;
import dev.balsa.raft.ReplicaId;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/**
 * A broker's registration with the controller.
 *
 * @param incarnation identifies its data directory
 * @param endpoint host:port of the client listener
 * @param peerEndpoint host:port of the peer listener
 * @param rack empty if unset
 * @param controllerOnly whether it hosts no partitions
 * @param features the feature levels that its version supports
 * @param kafkaEndpoint host:port of the Kafka listener; empty if it has none
 * @param topicDefaults the defaults of topic options in its configuration file
 */
public record BrokerRegistration(
        int id,
        UUID incarnation,
        String endpoint,
        String peerEndpoint,
        String rack,
        boolean controllerOnly,
        FeatureRange features,
        String kafkaEndpoint,
        Map<String, String> topicDefaults) {
    public BrokerRegistration {
        topicDefaults = Collections.unmodifiableMap(new TreeMap<>(topicDefaults));
    }

    /** The registration of a broker without a Kafka listener. */
    public BrokerRegistration(
            int id,
            UUID incarnation,
            String endpoint,
            String peerEndpoint,
            String rack,
            boolean controllerOnly,
            FeatureRange features) {
        this(id, incarnation, endpoint, peerEndpoint, rack, controllerOnly, features, "", Map.of());
    }

    /** The registration of a broker of this version without a Kafka listener. */
    public BrokerRegistration(
            int id, UUID incarnation, String endpoint, String peerEndpoint, String rack, boolean controllerOnly) {
        this(id, incarnation, endpoint, peerEndpoint, rack, controllerOnly, FeatureRange.SUPPORTED);
    }

    public ReplicaId replicaId() {
        return new ReplicaId(id, incarnation);
    }

    public static BrokerRegistration of(BrokerRegistered message) {
        return new BrokerRegistration(
                message.getBrokerId(),
                Ids.uuid(message.getIncarnation()),
                message.getEndpoint(),
                message.getPeerEndpoint(),
                message.getRack(),
                message.getControllerOnly(),
                new FeatureRange(message.getMinFeatureLevel(), message.getMaxFeatureLevel()),
                message.getKafkaEndpoint(),
                message.getTopicDefaultsMap());
    }

    public BrokerRegistered toMessage() {
        return BrokerRegistered.newBuilder()
                .setBrokerId(id)
                .setIncarnation(Ids.toMessage(incarnation))
                .setEndpoint(endpoint)
                .setPeerEndpoint(peerEndpoint)
                .setRack(rack)
                .setControllerOnly(controllerOnly)
                .setMinFeatureLevel(features.min())
                .setMaxFeatureLevel(features.max())
                .setKafkaEndpoint(kafkaEndpoint)
                .putAllTopicDefaults(topicDefaults)
                .build();
    }
}
