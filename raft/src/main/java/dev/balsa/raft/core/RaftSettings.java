package dev.balsa.raft.core;

import dev.balsa.raft.liveness.LivenessTimeouts;

/**
 * Raft timeouts, in ticks, and size limits.
 *
 * @param heartbeatTicks heartbeat interval
 * @param electionTicksMin minimum election timeout; also how long a leader continues without a quorum
 * @param electionTicksMax maximum of the randomized election timeout
 * @param reconnectTicksMin minimum delay before a pre-vote after the connection to the leader is refused or reset
 * @param reconnectTicksMax maximum such delay; voters are staggered over the range to avoid split votes
 * @param firstElectionTicks first election timeout after startup, used to favor the preferred leader; 0 for a random
 *     one
 * @param maxAppendBytes encoded size of the entries in one AppendEntries request; one entry is always allowed
 * @param maxInFlightBytes unacknowledged bytes per peer
 * @param maxUncommittedBytes uncommitted bytes above which the leader rejects proposals; also the size of a request
 *     that a full disk stores on its reserve
 * @param cacheBytes maximum size of stored entries cached for slightly lagging peers
 */
public record RaftSettings(
        int heartbeatTicks,
        int electionTicksMin,
        int electionTicksMax,
        int reconnectTicksMin,
        int reconnectTicksMax,
        int firstElectionTicks,
        int maxAppendBytes,
        int maxInFlightBytes,
        int maxUncommittedBytes,
        int cacheBytes) {
    /** For ticks of 50 ms: heartbeats every 100 ms, elections after 1-2 s, 100-300 ms after a lost connection. */
    public static final RaftSettings DEFAULT = new RaftSettings(
            /* heartbeatTicks= */ 2,
            /* electionTicksMin= */ 20,
            /* electionTicksMax= */ 40,
            /* reconnectTicksMin= */ 2,
            /* reconnectTicksMax= */ 6,
            /* firstElectionTicks= */ 0,
            /* maxAppendBytes= */ 1 << 20,
            /* maxInFlightBytes= */ 4 << 20,
            /* maxUncommittedBytes= */ 8 << 20,
            /* cacheBytes= */ 256 << 10);

    public RaftSettings {
        require(heartbeatTicks >= 1, "heartbeatTicks must be at least 1");
        require(electionTicksMin > heartbeatTicks, "electionTicksMin must be greater than heartbeatTicks");
        require(electionTicksMax >= electionTicksMin, "electionTicksMax must not be less than electionTicksMin");
        require(reconnectTicksMin >= 0, "reconnectTicksMin must not be negative");
        require(reconnectTicksMax >= reconnectTicksMin, "reconnectTicksMax must not be less than reconnectTicksMin");
        require(firstElectionTicks >= 0, "firstElectionTicks must not be negative");
        require(
                maxAppendBytes >= 1 && maxInFlightBytes >= 1 && maxUncommittedBytes >= 1,
                "byte limits must be at least 1");
        require(cacheBytes >= 0, "cacheBytes must not be negative");
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    /** Followers wake at about the time at which the first of their randomized timeouts would have expired. */
    public LivenessTimeouts livenessTimeouts() {
        return new LivenessTimeouts(
                heartbeatTicks, electionTicksMin, electionTicksMin + (electionTicksMax - electionTicksMin) / 4);
    }

    public RaftSettings withFirstElectionTicks(int ticks) {

        return new RaftSettings(
                heartbeatTicks,
                electionTicksMin,
                electionTicksMax,
                reconnectTicksMin,
                reconnectTicksMax,
                ticks,
                maxAppendBytes,
                maxInFlightBytes,
                maxUncommittedBytes,
                cacheBytes);
    }
}
