package dev.balsa.broker.api;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;

/** Identifies this broker and its cluster. */
public record BrokerIdentity(String clusterId, int brokerId) {
    /** @throws FailureException {@code WRONG_CLUSTER} unless the caller's id is empty or this cluster's */
    public void checkCluster(String expectedClusterId) throws FailureException {
        if (!expectedClusterId.isEmpty() && !expectedClusterId.equals(clusterId)) {
            throw new FailureException(
                    ErrorReason.WRONG_CLUSTER,
                    "the request is for cluster " + TopicName.quoted(expectedClusterId)
                            + ", this broker belongs to " + TopicName.quoted(clusterId)
                            + "; check the address");
        }
    }
}
