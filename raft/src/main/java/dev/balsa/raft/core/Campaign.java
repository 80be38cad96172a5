package dev.balsa.raft.core;

/** Eligibility and timeout rules for starting an election. */
final class Campaign {
    private Campaign() {}

    /** Starts a pre-vote, or becomes a follower if this replica is not eligible or cannot reach a majority. */
    static RoleState beginIfAllowed(GroupState state, Effects out) {
        state.clearLeader();
        if (!mayLead(state, out)) {
            state.liveness.cancelPermit();
            return new FollowerRole(state);
        }
        if (isMajorityAbsent(state)) {
            out.mark("campaign-awaits-majority");
            return FollowerRole.awaitingMajority(state);
        }
        return PreCandidateRole.begin(state, out);
    }

    /** Whether {@link #beginIfAllowed} may start work, which must be paced. */
    static boolean needsPermit(GroupState state) {
        return state.mayCampaign() && !isMajorityAbsent(state);
    }

    private static boolean isMajorityAbsent(GroupState state) {
        return state.liveness.isMajorityAbsent(state.configuration().voters());
    }

    /** Whether this replica is eligible to become leader. */
    static boolean mayLead(GroupState state, Effects out) {
        if (!state.mayCampaign()) {
            return false;
        }
        if (state.isDiskStalled()) {
            // The replica could not persist its own vote, and as leader it would stall the group.
            out.mark("campaign-withheld-by-stalled-disk");
            return false;
        }
        if (state.disk().isCorrupt() && state.configuration().voters().size() > 1) {
            // As leader it could not serve its corrupt entries.
            out.mark("campaign-withheld-by-corruption");
            return false;
        }
        if (state.term() == Integer.MAX_VALUE) {
            out.mark("terms-exhausted");
            return false;
        }
        return true;
    }

    /**
     * Timeout of one voting round, randomized each time so that split votes do not repeat. Shorter than a follower's
     * election timeout: the group has no leader, and a response needs only a round trip and an fsync.
     */
    static int timeoutTicks(GroupState state) {
        int max = state.electionTimeoutTicks();
        return state.randomTicks((max + 1) / 2, max);
    }
}
