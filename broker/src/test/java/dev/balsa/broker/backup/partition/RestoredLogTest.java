package dev.balsa.broker.backup.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.queue.state.QueuePayload;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import org.junit.jupiter.api.Test;

class RestoredLogTest {
    @Test
    void shareEntriesLoseTheirChangesButKeepTheKindThatRetentionIgnores() throws CorruptEntryException {
        var log = new RestoredLog(PartitionBackup.newBuilder().setFirstIndex(7).build(), Configuration.EMPTY);
        Entry original = EntryFrame.control(QueuePayload.KIND, 7, 1, 10, 0, new byte[] {1});

        Entry restored = log.entries(original.frame(), 0).getFirst();

        assertEquals(QueuePayload.KIND, restored.kind());
        assertEquals(0, EntryFrame.payload(restored).remaining());
    }
}
