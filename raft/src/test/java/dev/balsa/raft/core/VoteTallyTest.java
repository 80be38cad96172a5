package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.membership.Configuration;
import org.junit.jupiter.api.Test;

class VoteTallyTest {
    /** Covers all responses of up to seven voters: 0 pending, 1 granted, 2 rejected. */
    @Test
    void decidesAsEarlyAsPossible() {
        for (int voters = 1; voters <= 7; voters++) {
            for (int responses = 0; responses < Math.pow(3, voters); responses++) {
                VoteTally tally = new VoteTally(Configuration.ofVoters(
                        Replicas.replicas(1, 2, 3, 4, 5, 6, 7).subList(0, voters)));
                int granted = 0;
                int rejected = 0;
                int rest = responses;
                for (int voter = 1; voter <= voters; voter++) {
                    int response = rest % 3;
                    rest /= 3;
                    if (response > 0) {
                        tally.record(Replicas.replica(voter), Configuration.INITIAL_LOG_ID, response == 1);
                    }
                    granted += response == 1 ? 1 : 0;
                    rejected += response == 2 ? 1 : 0;
                }
                assertEquals(2 * granted > voters, tally.isWon());
                assertEquals(2 * (voters - rejected) <= voters, tally.isLost());
            }
        }
    }

    @Test
    void countsEachVoterOnceAndIgnoresNonVoters() {
        VoteTally tally = new VoteTally(new Configuration(Replicas.replicas(1, 2, 3), Replicas.replicas(4)));
        tally.record(Replicas.replica(1), Configuration.INITIAL_LOG_ID, true);
        tally.record(Replicas.replica(1), Configuration.INITIAL_LOG_ID, true);
        tally.record(Replicas.replica(4), Configuration.INITIAL_LOG_ID, true);
        tally.record(Replicas.replica(9), Configuration.INITIAL_LOG_ID, true);
        assertFalse(tally.isWon());
        tally.record(Replicas.replica(2), Configuration.INITIAL_LOG_ID, false);
        tally.record(Replicas.replica(2), Configuration.INITIAL_LOG_ID, true);
        assertFalse(tally.isWon(), "only the first response counts");
        tally.record(Replicas.replica(3), Configuration.INITIAL_LOG_ID, true);
        assertTrue(tally.isWon());
    }

    @Test
    void cannotBeWonWithoutVoters() {
        VoteTally tally = new VoteTally(Configuration.EMPTY);
        tally.record(Replicas.replica(1), Configuration.INITIAL_LOG_ID, true);
        assertFalse(tally.isWon());
        assertTrue(tally.isLost());
    }
}
