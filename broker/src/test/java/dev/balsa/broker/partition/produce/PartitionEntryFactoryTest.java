package dev.balsa.broker.partition.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ManualClock;
import dev.balsa.log.entry.AppendState;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import org.junit.jupiter.api.Test;

/** Offsets are dense, control entries take none, and append times go back only after a wrong clock. */
class PartitionEntryFactoryTest {
    private final ManualClock clock = new ManualClock();
    private final PartitionEntryFactory factory = new PartitionEntryFactory(clock);

    @Test
    void offsetsFollowFromTheEntryBefore() {
        Entry noop = factory.noop(SnapshotMetadata.initial(Configuration.EMPTY), 1, 1);
        Entry first = factory.create(noop, 2, 1, new BatchProposal(Batches.plain("a", "b")));
        Entry control = factory.noop(first, 3, 2);
        Entry second = factory.create(control, 4, 2, new BatchProposal(Batches.plain("c")));
        assertEquals(0, EntryFrame.baseOffset(first));
        assertEquals(2, EntryFrame.nextOffset(control));
        assertEquals(2, EntryFrame.baseOffset(second));
        assertEquals(new BatchProposal(Batches.plain("c")).sizeBytes(), second.sizeBytes());
    }

    /** All earlier entries were deleted or never reached this replica. */
    @Test
    void offsetsContinueFromLogPrefix() {
        byte[] detail = new AppendState(70, clock.millis() + 9).encode();
        SnapshotMetadata prefix = new SnapshotMetadata(new EntryId(40, 3), 0, Configuration.EMPTY, detail);
        Entry first = factory.create(prefix, 41, 3, new BatchProposal(Batches.plain("a")));
        assertEquals(70, EntryFrame.baseOffset(first));
        assertEquals(clock.millis() + 9, EntryFrame.appendTimeMs(first));
    }

    @Test
    void appendTimeIgnoresSmallDifferencesBetweenLeaders() {
        Entry first = factory.create(
                SnapshotMetadata.initial(Configuration.EMPTY), 1, 1, new BatchProposal(Batches.plain("a")));
        long stampedMs = EntryFrame.appendTimeMs(first);
        clock.setWallMs(stampedMs - ClusterTime.MAX_AHEAD_MS);
        Entry second = factory.noop(first, 2, 2);
        assertEquals(stampedMs, EntryFrame.appendTimeMs(second));
        clock.setWallMs(stampedMs + 5);
        assertEquals(stampedMs + 5, EntryFrame.appendTimeMs(factory.noop(second, 3, 2)));
    }

    @Test
    void appendTimeReturnsFromTheFuture() {
        long nowMs = clock.millis();
        clock.setWallMs(nowMs + ClusterTime.MAX_AHEAD_MS + 1);
        Entry future = factory.noop(SnapshotMetadata.initial(Configuration.EMPTY), 1, 1);
        clock.setWallMs(nowMs);
        assertEquals(nowMs, EntryFrame.appendTimeMs(factory.noop(future, 2, 2)));
    }
}
