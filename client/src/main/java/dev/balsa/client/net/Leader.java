package dev.balsa.client.net;

import dev.balsa.proto.v1.LeaderHint;

/**
 * The leader of a partition.
 *
 * @param endpoint host:port of its listener for clients, or the result of {@link #endpointOf}
 * @param epoch its Raft term
 */
public record Leader(int brokerId, String endpoint, int epoch) {
    private static final String NO_ADDRESS = " (no address)";

    /**
     * Returns the leader's address; empty if there is no leader. A broker that lacks this client's listener gets a
     * placeholder, for which {@link ClientNetwork#route} chooses a broker that forwards.
     */
    public static String endpointOf(LeaderHint hint) {
        if (hint.getLeaderId() < 0) {
            return "";
        }
        return hint.getEndpoint().isEmpty() && hint.getLeaderEpoch() > 0
                ? hint.getLeaderId() + NO_ADDRESS
                : hint.getEndpoint();
    }

    static boolean hasAddress(String endpoint) {
        return !endpoint.endsWith(NO_ADDRESS);
    }
}
