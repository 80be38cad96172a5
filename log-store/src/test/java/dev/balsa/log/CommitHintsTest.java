package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests the queue of groups awaiting a commit hint, which the journal drains once per MiB. */
class CommitHintsTest {
    @Test
    void droppedGroupLeavesHintQueue() throws IOException {
        StoreFixture fixture = new StoreFixture(StoreFixture.SMALL);
        ReplicaLog dropped = (ReplicaLog) fixture.create(1);
        fixture.fill(dropped, 1, 3, 100);
        fixture.store().drop(new RaftGroupId(1));
        assertTrue(dropped.awaitsHint.get());

        fixture.fill(fixture.create(2), 1, 200, 8 << 10);

        assertFalse(dropped.awaitsHint.get());
    }
}
