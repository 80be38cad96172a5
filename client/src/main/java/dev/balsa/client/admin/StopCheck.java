package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import java.util.List;

/**
 * The reasons not to stop some brokers.
 *
 * @param atRisk the partitions that would have no majority of in-sync voters; the controller quorum is partition 0 of
 *     {@code __metadata}
 * @param blockers problems that would keep a broker from returning, or clients from moving to another
 * @param warnings those of the cluster's health, which do not prevent a stop
 */
public record StopCheck(
        List<TopicPartition> atRisk,
        List<ClusterDescription.Problem> blockers,
        List<ClusterDescription.Problem> warnings) {

    public StopCheck {
        atRisk = List.copyOf(atRisk);
        blockers = List.copyOf(blockers);
        warnings = List.copyOf(warnings);
    }

    public boolean isSafe() {
        return atRisk.isEmpty() && blockers.isEmpty();
    }
}
