package dev.balsa.console;

import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.api.admin.BrokerStats;
import dev.balsa.broker.cluster.health.ClusterHealth;
import dev.balsa.broker.cluster.health.PartitionHealth;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.BrokerState;
import dev.balsa.broker.metadata.ClusterMembership;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Health, replica placement and topic options. These routes work without a controller. Unknown numbers are -1. */
final class ClusterRoutes {
    /** @param servedBy the broker that ran the health check */
    record ClusterBody(
            String clusterId,
            int servedBy,
            boolean faultInjection,
            List<ClusterHealth.Problem> problems,
            List<ClusterHealth.Problem> warnings,
            List<BrokerBody> brokers,
            PartitionBody controller,
            List<TopicBody> topics,
            MovesBody moves) {}

    /**
     * The operator's goals for placement, and the reassignments that are running.
     *
     * @param replicationFactors by topic name, the factors that partitions have yet to reach
     * @param throttleBytesPerSecond per broker; 0 for no limit
     */
    record MovesBody(
            boolean rebalancing,
            Map<String, Integer> replicationFactors,
            long throttleBytesPerSecond,
            List<ReassignmentBody> running) {}

    record ReassignmentBody(PartitionId id, List<Integer> from, List<Integer> to, int percentCopied) {}

    record BrokerBody(
            int id,
            String endpoint,
            String rack,
            boolean alive,
            BrokerState state,
            boolean controllerVoter,
            boolean controllerOnly,
            long lastContactMs,
            int leaders,
            int replicas,
            List<LimitBody> limits) {}

    record LimitBody(String name, Limit.Unit unit, long used, long max, long rejections, LimitUsage.Level level) {}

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
                health.warnings(),
                health.brokers().stream()
                        .map(broker -> broker(broker, health.image().membership()))
                        .toList(),
                partition(health.controller()),
                List.copyOf(topics.values()),
                moves(health));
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

    private static MovesBody moves(ClusterHealth health) {
        MetadataImage image = health.image();
        Map<String, Integer> factors = new TreeMap<>();
        Map<PartitionId, PartitionImage> reassigning = new HashMap<>();
        for (TopicImage topic : image.topics().values()) {
            Integer factor = image.membership().resizing().get(topic.id());
            if (factor != null) {
                factors.put(topic.name(), factor);
            }
            topic.partitions().stream()
                    .filter(PartitionImage::isReassigning)
                    .forEach(partition ->
                            reassigning.put(new PartitionId(topic.name(), partition.partition()), partition));
        }
        List<ReassignmentBody> running = new ArrayList<>();
        for (PartitionHealth partition : health.partitions()) {
            PartitionImage assignment = reassigning.get(partition.id());
            if (assignment != null) {
                running.add(new ReassignmentBody(
                        partition.id(),
                        assignment.currentBrokers(),
                        assignment.target(),
                        partition.percentCopied().orElse(-1)));
            }
        }
        return new MovesBody(
                image.membership().rebalancing(), factors, image.membership().throttleBytesPerSecond(), running);
    }

    private static BrokerBody broker(ClusterHealth.Broker broker, ClusterMembership membership) {
        BrokerRegistration registration = broker.registration();
        return new BrokerBody(
                registration.id(),
                registration.endpoint(),
                registration.rack(),
                broker.alive(),
                membership.state(registration.id()),
                broker.controllerVoter(),
                registration.controllerOnly(),
                broker.lastContactMs(),
                broker.leaders(),
                broker.replicas(),
                broker.limits().stream()
                        .map(use -> new LimitBody(
                                use.limit().id(),
                                use.limit().unit(),
                                use.used(),
                                use.max(),
                                use.rejections(),
                                use.level()))
                        .toList());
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
