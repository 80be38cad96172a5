package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.GroupId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Groups wait in a queue until the journal writes their commit indexes down, once for each MiB. */
class CommitHintsTest {
    @Test
    void aGroupThatIsDroppedMeanwhileLeavesTheQueue() throws IOException {
        StoreRig rig = new StoreRig(StoreRig.SMALL);
        GroupStorage dropped = (GroupStorage) rig.create(1);
        rig.fill(dropped, 1, 3, 100);
        rig.store().drop(new GroupId(1));
        assertTrue(dropped.awaitsHint.get());

        rig.fill(rig.create(2), 1, 200, 8 << 10);

        assertFalse(dropped.awaitsHint.get());
    }
}
