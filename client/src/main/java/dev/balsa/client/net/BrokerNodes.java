package dev.balsa.client.net;

import dev.balsa.client.Node;
import dev.balsa.client.PartitionInfo;
import dev.balsa.common.net.Endpoint;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The brokers of a metadata response, used to describe partitions in the public types. Immutable. */
public final class BrokerNodes {
    private final Map<Integer, Node> nodes = new HashMap<>();
    private final Set<Integer> alive = new HashSet<>();

    public BrokerNodes(GetMetadataResponse response) {
        for (BrokerMetadata broker : response.getBrokersList()) {
            nodes.put(broker.getId(), parse(broker));
            if (broker.getAlive()) {
                alive.add(broker.getId());
            }
        }
    }

    private static Node parse(BrokerMetadata broker) {
        String rack = broker.getRack().isEmpty() ? null : broker.getRack();
        try {
            Endpoint endpoint = Endpoint.parse(broker.getEndpoint());
            return new Node(broker.getId(), endpoint.host(), endpoint.port(), rack);
        } catch (IllegalArgumentException e) {
            // The broker has not advertised a usable address.
            return new Node(broker.getId(), "", -1, rack);
        }
    }

    /** Describes the partitions of a topic in the response. */
    public List<PartitionInfo> describe(TopicMetadata topic) {
        return topic.getPartitionsList().stream()
                .map(partition -> describe(
                        topic.getName(),
                        partition.getPartition(),
                        partition.hasLeader() ? partition.getLeader().getLeaderId() : -1,
                        partition.getReplicasList()))
                .toList();
    }

    /** @param leaderId -1 if there is none */
    PartitionInfo describe(String topic, int partition, int leaderId, List<Integer> replicas) {
        return new PartitionInfo(
                topic,
                partition,
                leaderId < 0 ? null : node(leaderId),
                replicas.stream().map(this::node).toArray(Node[]::new),
                replicas.stream().filter(alive::contains).map(this::node).toArray(Node[]::new),
                replicas.stream()
                        .filter(id -> !alive.contains(id))
                        .map(this::node)
                        .toArray(Node[]::new));
    }

    private Node node(int id) {
        Node known = nodes.get(id);
        return known != null ? known : new Node(id, "", -1);
    }
}
