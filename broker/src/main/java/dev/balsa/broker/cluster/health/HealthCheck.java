package dev.balsa.broker.cluster.health;

import dev.balsa.broker.metadata.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Contributes problems to the cluster's health. Every broker registers the same checks, and a check overrides the
 * methods that it needs. For each health request, every broker calls {@link #startProbe} and then {@link #checkBroker},
 * and reports the results. The broker that received the request then calls {@link #checkCluster}.
 *
 * <p>Implementations are thread-safe and never block. The number of problems must not grow with the number of
 * partitions: describe one, or use {@link Problem#names}. An exception never results in a healthy verdict: it counts
 * as a missing report of that broker or, in {@link #checkCluster}, fails the request.
 */
public interface HealthCheck {
    /**
     * A check that is waiting for another thread, such as an event loop.
     *
     * @param onTimeout is reported if there is no result within two seconds
     */
    record Probe(CompletableFuture<List<Problem>> result, Problem onTimeout) {}

    /**
     * What is known about the cluster once the brokers have reported.
     *
     * @param reports by broker id; brokers that did not respond are absent
     * @param controllerId the active controller, or {@link BrokerReport#UNKNOWN}
     * @param partitions all but those that are being restored
     */
    record Cluster(
            MetadataImage image,
            SortedMap<Integer, BrokerReport> reports,
            int controllerId,
            List<PartitionHealth> partitions) {}

    /** Returns the problems in the local state of this broker, which has the given id. */
    default List<Problem> checkBroker(int brokerId) {
        return List.of();
    }

    /** Starts to check local state that cannot be read from the calling thread. */
    default Optional<Probe> startProbe(int brokerId) {
        return Optional.empty();
    }

    /**
     * Returns local state that {@link #checkCluster} compares between the brokers, through {@link BrokerReport#facts}.
     * The keys start with a prefix that no other check uses. The values hold no secrets.
     */
    default Map<String, String> facts() {
        return Map.of();
    }

    /** Returns the problems in state that all brokers share, such as the metadata. */
    default List<Problem> checkCluster(Cluster cluster) {
        return List.of();
    }
}
