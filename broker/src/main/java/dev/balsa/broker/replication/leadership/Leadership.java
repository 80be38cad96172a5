package dev.balsa.broker.replication.leadership;

import dev.balsa.raft.CampaignReason;
import java.util.List;

/**
 * The last known leader of a Raft group.
 *
 * @param term the highest observed term
 * @param brokerId the leader of that term, or {@link #UNKNOWN}
 * @param outOfSync the brokers whose replicas are out of sync, as this or an earlier leader last announced
 * @param reason why the leader campaigned, once it has announced that
 * @param hasEnded whether the leader has stepped down, as it does without a majority
 */
public record Leadership(int term, int brokerId, List<Integer> outOfSync, CampaignReason reason, boolean hasEnded) {
    public static final int UNKNOWN = -1;

    public Leadership {
        outOfSync = List.copyOf(outOfSync);
    }

    public Leadership(int term, int brokerId, List<Integer> outOfSync, CampaignReason reason) {
        this(term, brokerId, outOfSync, reason, false);
    }

    public Leadership(int term, int brokerId) {
        this(term, brokerId, List.of(), CampaignReason.UNKNOWN);
    }

    boolean isKnown() {
        return brokerId != UNKNOWN;
    }
}
