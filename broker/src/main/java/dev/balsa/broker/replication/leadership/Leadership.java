package dev.balsa.broker.replication.leadership;

/**
 * The last known leader of a Raft group.
 *
 * @param term the highest observed term
 * @param brokerId the leader of that term, or {@link #UNKNOWN}
 */
public record Leadership(int term, int brokerId) {
    public static final int UNKNOWN = -1;

    public boolean isKnown() {
        return brokerId != UNKNOWN;
    }
}
