package dev.balsa.console;

import dev.balsa.broker.api.AdminApi;
import dev.balsa.broker.api.BrokerStats;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Health, replica placement and topic options. These routes work without a controller. Unknown numbers are -1. */
final class ClusterRoutes {
    /** @param servedBy the broker that ran the health check */
    record ClusterBody(
            String clusterId,
            int servedBy,
            boolean faultInjection,
            List<ClusterHealth.Problem> problems,
            List<BrokerBody> brokers,
            PartitionBody controller,
            List<TopicBody> topics) {}

    record BrokerBody(
            int id,
            String endpoint,
            String rack,
            boolean alive,
            boolean controllerVoter,
            boolean controllerOnly,
            long lastContactMs,
            int leaders,
            int replicas) {}

    /** @param partitions indexed by partition number */
    record TopicBody(String name, boolean internal, List<PartitionBody> partitions) {}

    record PartitionBody(int leader, int term, long start, long end, List<ReplicaBody> replicas) {}

    /** @param lag in committed Raft entries */
    record ReplicaBody(int broker, PartitionHealth.State state, long lag) {}

    record TopicOptions(
            String id, int replicationFactor, Map<String, String> overrides, Map<String, String> defaults) {}

    private ClusterRoutes() {}

    static ClusterBody cluster(Call call) throws FailureException {
        ClusterHealth health = call.await(call.api().cluster().checkHealth(call.context()));
        Map<String, TopicBody> topics = new LinkedHashMap<>();
        for (PartitionHealth partition : health.partitions()) {
            topics.computeIfAbsent(
                            partition.id().topic(),
                            name -> new TopicBody(name, TopicName.isInternal(name), new ArrayList<>()))
                    .partitions()
                    .add(partition(partition));
        }
        return new ClusterBody(
                call.api().identity().clusterId(),
                call.brokerId(),
                call.api().faults().isEnabled(),
                health.problems(),
                health.brokers().stream().map(ClusterRoutes::broker).toList(),
                partition(health.controller()),
                List.copyOf(topics.values()));
    }

    static TopicOptions topic(Call call) throws FailureException {
        AdminApi admin = call.api().admin();
        TopicImage topic =
                call.await(admin.describeTopic(call.context(), call.query().text("topic"), true));
        return new TopicOptions(
                topic.id().toString(), topic.replicationFactor(), topic.configs(), admin.defaultConfigs(topic));
    }

    static BrokerStats stats(Call call) throws FailureException {
        return call.api()
                .activity()
                .stats(call.context())
                .orElseThrow(() -> Query.invalid("it collects no metrics; set its http.listener"));
    }

    private static BrokerBody broker(ClusterHealth.Broker broker) {
        BrokerRegistration registration = broker.registration();
        return new BrokerBody(
                registration.id(),
                registration.endpoint(),
                registration.rack(),
                broker.alive(),
                broker.controllerVoter(),
                registration.controllerOnly(),
                broker.lastContactMs(),
                broker.leaders(),
                broker.replicas());
    }

    private static PartitionBody partition(PartitionHealth partition) {
        return new PartitionBody(
                partition.leaderId(),
                partition.term(),
                partition.logStartOffset(),
                partition.highWatermark(),
                partition.replicas().stream()
                        .map(replica -> new ReplicaBody(replica.id().brokerId(), replica.state(), replica.lagEntries()))
                        .toList());
    }
}
