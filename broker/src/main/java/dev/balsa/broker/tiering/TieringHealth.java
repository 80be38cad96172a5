package dev.balsa.broker.tiering;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.ObjectStoreHealth;
import dev.balsa.broker.cluster.health.Problem;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.partition.common.TieringStatus;
import java.util.List;
import java.util.Optional;

/** Reports tiered records that cannot be read. */
public record TieringHealth(MetadataSource metadata, Replicas replicas) implements HealthCheck, ObjectStoreHealth.User {
    /** The kind of problem for tiered records that cannot be read. */
    public static final String OBJECT_CORRUPT = "OBJECT_CORRUPT";

    @Override
    public boolean needsStore() {
        return metadata.image().hasTieredTopics();
    }

    @Override
    public boolean servesRemoteRecords() {
        return replicas.all().stream().anyMatch(replica -> {
            TieringStatus status = replica.tiering();
            return status.remoteSegments() > 0
                    && status.localStartOffset() > replica.view().logStartOffset();
        });
    }

    @Override
    public Optional<String> failingRead() {
        return replicas.all().stream()
                .flatMap(replica -> ReplicaTiering.of(replica).failingRead().stream())
                .map(Failure::message)
                .findFirst();
    }

    /**
     * Describes each replica whose reads have met a missing or corrupt object. A replica that has lost its state cannot
     * tell whether its missing records are tiered, so it is included.
     */
    public List<String> corruptReplicas() {
        return replicas.all().stream()
                .flatMap(replica -> ReplicaTiering.of(replica).corruptObject().stream())
                .map(Failure::message)
                .toList();
    }

    @Override
    public List<Problem> checkBroker(int brokerId) {
        List<String> corrupt = corruptReplicas();
        if (corrupt.isEmpty()) {
            return List.of();
        }
        String message = "broker " + brokerId + " cannot read all tiered records of " + corrupt.size()
                + " partitions; the first error is: " + corrupt.getFirst();
        return List.of(Problem.error(OBJECT_CORRUPT, brokerId, message));
    }
}
