package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;

/**
 * The state of the cluster, from reports that all reachable brokers made for this request.
 *
 * @param controller broker id of the active controller, -1 if there is none
 * @param leaderless partitions without a reachable leader that is in contact with a majority of the voters
 * @param underReplicated partitions with a replica that is not in sync; the metadata log is listed as
 *     {@code __metadata-0}
 * @param problems empty if the cluster is healthy
 * @param warnings conditions that need attention, but affect neither availability nor durability
 */
public record ClusterDescription(
        String clusterId,
        int controller,
        int controllerEpoch,
        List<BrokerDescription> brokers,
        int topics,
        int partitions,
        List<TopicPartition> leaderless,
        List<TopicPartition> underReplicated,
        List<Problem> problems,
        List<Problem> warnings) {
    /**
     * One cause of an unhealthy cluster, or one warning.
     *
     * @param kind a stable name such as {@code LEADERLESS}; see {@code balsa.v1.ClusterProblem}
     * @param broker the affected broker, or -1 if the problem is not specific to one
     * @param message cause and remedy, for operators
     */
    public record Problem(String kind, int broker, String message) {}

    public ClusterDescription {
        brokers = List.copyOf(brokers);
        leaderless = List.copyOf(leaderless);
        underReplicated = List.copyOf(underReplicated);
        problems = List.copyOf(problems);
        warnings = List.copyOf(warnings);
    }

    /** If true, every partition with three or more replicas survives the loss of any one broker. */
    public boolean isHealthy() {
        return problems.isEmpty();
    }
}
