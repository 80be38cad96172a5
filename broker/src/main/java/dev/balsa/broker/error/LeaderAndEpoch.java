package dev.balsa.broker.error;

/**
 * A leader hint, which may be stale.
 *
 * @param leaderId broker id, -1 when unknown
 * @param leaderEpoch its Raft term, 0 when unknown
 */
public record LeaderAndEpoch(int leaderId, int leaderEpoch) {
    public static final int UNKNOWN_ID = -1;
    public static final LeaderAndEpoch UNKNOWN = new LeaderAndEpoch(UNKNOWN_ID, 0);

    public boolean isKnown() {
        return leaderId != UNKNOWN_ID;
    }
}
