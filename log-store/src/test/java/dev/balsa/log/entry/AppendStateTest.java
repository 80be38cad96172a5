package dev.balsa.log.entry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import org.junit.jupiter.api.Test;

class AppendStateTest {
    private static SnapshotMetadata snapshot(byte[] detail) {
        return new SnapshotMetadata(new EntryId(7, 2), 0, Configuration.EMPTY, detail);
    }

    @Test
    void snapshotYieldsSameStateAsItsLastEntry() {
        Entry entry = EntryFrame.control(EntryKind.NOOP, 7, 2, 40, 5_000, new byte[0]);
        AppendState state = AppendState.after(entry);
        assertEquals(new AppendState(40, 5_000), state);
        assertEquals(state, AppendState.after(snapshot(state.encode())));
    }

    @Test
    void emptyLogStartsAtOffsetZero() {
        assertEquals(new AppendState(0, 0), AppendState.after(SnapshotMetadata.initial(Configuration.EMPTY)));
    }

    @Test
    void rejectsMalformedState() {
        for (int length : new int[] {1, 8, 15, 17}) {
            assertThrows(
                    IllegalArgumentException.class, () -> AppendState.after(snapshot(new byte[length])), "" + length);
        }
        byte[] negative = new AppendState(-1, 0).encode();
        assertThrows(IllegalArgumentException.class, () -> AppendState.after(snapshot(negative)));
    }
}
