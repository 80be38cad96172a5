package dev.balsa.chaos.simulated;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The leader has appended the removal of broker 1 at index 9, and died after sending it only to broker 1. */
class LastingOutageTest {
    @Test
    void partitionMustServeIfOnlyTheRemovedVoterCanBeElected() {
        assertTrue(LastingOutage.hasMajority(
                List.of(replica(1, 9, 2, 3, 4), replica(2, 8, 1, 2, 3, 4), replica(3, 8, 1, 2, 3, 4))));
    }

    @Test
    void partitionNeedNotServeIfTheRemainingVotersLackAMajority() {
        assertFalse(LastingOutage.hasMajority(List.of(replica(1, 9, 2, 3), replica(2, 8, 1, 2, 3))));
    }

    private static RaftStatus replica(int broker, long lastIndex, int... voters) {
        return new RaftStatus(
                id(broker),
                Configuration.INITIAL_LOG_ID,
                Role.FOLLOWER,
                /* term= */ 2,
                /* votedFor= */ null,
                /* leader= */ null,
                /* baseIndex= */ 0,
                lastIndex,
                /* lastTerm= */ 2,
                /* durableIndex= */ lastIndex,
                /* commitIndex= */ 8,
                /* tick= */ 0,
                /* quorumTick= */ 0,
                /* committedInTerm= */ true,
                Configuration.ofVoters(
                        Arrays.stream(voters).mapToObj(LastingOutageTest::id).toList()),
                /* mayCampaign= */ true,
                CampaignReason.UNKNOWN);
    }

    private static ReplicaId id(int broker) {
        return new ReplicaId(broker, new UUID(broker, 1));
    }
}
