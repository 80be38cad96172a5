package dev.balsa.broker.cluster.health;

import dev.balsa.broker.controller.QuorumSurvey;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The result of a health check.
 *
 * @param image the metadata that the reports were compared with
 * @param controller the metadata log, whose leader is the active controller
 * @param brokers the registered brokers, ordered by id
 * @param partitions of all topics, including internal ones
 * @param warnings conditions that need attention, but affect neither availability nor durability
 */
public record ClusterHealth(
        MetadataImage image,
        PartitionHealth controller,
        List<Broker> brokers,
        List<PartitionHealth> partitions,
        List<Problem> problems,
        List<Problem> warnings) {
    /**
     * One registered broker.
     *
     * @param alive it responded to this check
     * @param lastContactMs 0 if alive, otherwise milliseconds since a leader heard from it, or
     *     {@link BrokerReport#UNKNOWN}
     * @param leaders the number of partitions that it leads
     * @param replicas the number of partitions with a replica on it
     * @param limits empty if it did not respond
     * @param sizeBytes of all its replicas, or {@link BrokerReport#UNKNOWN}
     */
    public record Broker(
            BrokerRegistration registration,
            boolean alive,
            boolean controllerVoter,
            long lastContactMs,
            int leaders,
            int replicas,
            BrokerReport.Disk disk,
            List<LimitUsage> limits,
            long sizeBytes,
            List<Integer> unreachablePeers) {}

    /**
     * If true, every partition and coordinator serves requests, and every partition with three or more replicas
     * survives the loss of any one broker.
     */
    public boolean isHealthy() {
        return problems.isEmpty();
    }

    /** Returns the state that decides whether a membership change is safe. */
    public QuorumSurvey quorums() {
        return new QuorumSurvey(
                brokers.stream()
                        .filter(Broker::alive)
                        .map(broker -> broker.registration().id())
                        .collect(Collectors.toSet()),
                controller.quorum(),
                partitions.stream().map(PartitionHealth::quorum).toList(),
                brokers.stream()
                        .collect(
                                Collectors.toMap(broker -> broker.registration().id(), Broker::unreachablePeers)));
    }
}
