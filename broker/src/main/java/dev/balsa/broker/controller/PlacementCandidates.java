package dev.balsa.broker.controller;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.common.error.ErrorReason;
import java.util.List;

/**
 * The brokers that may receive the replicas of new partitions. The live ones are enough for a majority.
 *
 * @param live ordered by id
 * @param down ordered by id
 */
record PlacementCandidates(List<BrokerRegistration> live, List<BrokerRegistration> down) {
    private static final long REGISTRATION_RETRY_MS = 200;

    /**
     * @param unregistered initial controllers that have not registered yet
     * @throws FailureException retriable while more brokers are expected to register, otherwise
     *     {@link ErrorReason#TOO_FEW_BROKERS}
     */
    static PlacementCandidates select(
            MetadataImage image, LiveBrokers liveness, List<Integer> unregistered, int replicationFactor)
            throws FailureException {
        List<BrokerRegistration> registered = image.brokers().values().stream()
                .filter(broker ->
                        !broker.controllerOnly() && !image.membership().isDecommissioning(broker.id()))
                .toList();
        int shortfall = replicationFactor - registered.size();
        // Waiting even without a shortfall keeps the first topic's partitions from all landing on the fastest broker.
        boolean waits = liveness.isInGracePeriod()
                ? shortfall > 0 || !unregistered.isEmpty()
                : shortfall > 0 && shortfall <= unregistered.size();
        if (waits) {
            throw Failure.of(
                            ErrorReason.NO_LEADER,
                            "waiting for " + (unregistered.isEmpty() ? "more brokers" : "brokers " + unregistered)
                                    + " to register; check that they are alive, then retry")
                    .withRetryAfterMs(REGISTRATION_RETRY_MS)
                    .toException();
        }
        List<BrokerRegistration> live = registered.stream()
                .filter(broker ->
                        liveness.isAlive(broker.id()) && !image.fenced().contains(broker.replicaId()))
                .toList();
        int majority = replicationFactor / 2 + 1;
        if (shortfall > 0 || live.size() < majority) {
            throw new FailureException(
                    ErrorReason.TOO_FEW_BROKERS,
                    "replication factor " + replicationFactor + " needs as many brokers, " + majority
                            + " of them alive, but " + live.size() + " of " + registered.size()
                            + " are alive; start more brokers or use a lower replication factor");
        }
        return new PlacementCandidates(
                live,
                registered.stream().filter(broker -> !live.contains(broker)).toList());
    }
}
