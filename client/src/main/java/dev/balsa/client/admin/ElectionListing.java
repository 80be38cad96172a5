package dev.balsa.client.admin;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.ElectedPartition;
import dev.balsa.proto.v1.ElectionBurst;
import dev.balsa.proto.v1.ElectionCause;
import java.util.List;

/**
 * The elections with the same cause and outcome within two seconds.
 *
 * @param atMs when the responding broker learned of the first, in epoch milliseconds
 * @param previousLeader a broker id; -1 for a new partition, and equal to {@code leader} after a re-election
 * @param cause an {@code ElectionCause} of {@code balsa.v1} without its prefix, such as {@code BALANCING}; or
 *     {@code UNKNOWN}
 * @param examples at most five of the {@code count} partitions; the controller quorum is {@code __metadata-0}
 */
public record ElectionListing(
        long atMs, int previousLeader, int leader, String cause, int count, List<TopicPartition> examples) {
    static ElectionListing of(ElectionBurst burst) {
        boolean isKnown = burst.getCause() != ElectionCause.ELECTION_CAUSE_UNSPECIFIED
                && burst.getCause() != ElectionCause.UNRECOGNIZED;
        return new ElectionListing(
                burst.getAtMs(),
                burst.getPreviousLeaderId(),
                burst.getLeaderId(),
                isKnown ? burst.getCause().name().replace("ELECTION_CAUSE_", "") : "UNKNOWN",
                burst.getCount(),
                burst.getExamplesList().stream()
                        .map(ElectedPartition::getTarget)
                        .map(target -> new TopicPartition(target.getTopic(), target.getPartition()))
                        .toList());
    }
}
