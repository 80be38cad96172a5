package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.HardState;
import org.junit.jupiter.api.Test;

class CampaignTest {
    @Test
    void corruptReplicaCampaignsOnlyAsTheSoleVoter() {
        DiskState corrupt = new DiskState(DiskState.Capacity.AVAILABLE, true, false);
        assertTrue(campaigns(1, corrupt, 1));
        assertFalse(campaigns(1, corrupt, 1, 2));
    }

    @Test
    void termNeverOverflows() {
        assertTrue(campaigns(Integer.MAX_VALUE - 1, DiskState.HEALTHY, 1));
        assertFalse(campaigns(Integer.MAX_VALUE, DiskState.HEALTHY, 1));
    }

    private static boolean campaigns(int term, DiskState disk, int... voters) {
        GroupState state = Replicas.state(1, Replicas.log(new HardState(term, null), Replicas.voters(voters)));
        state.setDisk(disk);
        return Campaign.mayLead(state, new Effects());
    }
}
