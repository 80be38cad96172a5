package dev.balsa.broker.cluster.recovery;

import dev.balsa.broker.metadata.PartitionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group that cannot elect a leader from its surviving voters.
 *
 * @param lostVoters broker ids, ascending
 * @param source the most complete surviving replica; null if the partition has to restart empty
 */
public record LostGroup(
        PartitionId partition,
        List<Integer> lostVoters,
        @Nullable Survivor source,
        RecoveryStep step) {
    public LostGroup {
        lostVoters = List.copyOf(lostVoters);
    }

    boolean blocksAll() {
        return step instanceof RecoveryStep.Blocked blocked && blocked.blocksAll();
    }
}
