package dev.balsa.raft.runtime;

import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.membership.Configuration;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Entries whose frame is the proposed text and nothing else. */
final class TestEntries implements EntryFactory {
    /** The text that proposes a control entry. */
    static final String ROLL = "(roll)";

    static final String PROGRESS = "(progress)";

    record Text(String text) implements Proposal {
        EntryKind kind() {
            return text.equals(ROLL)
                    ? EntryKind.control(4)
                    : text.startsWith(PROGRESS) ? EntryKind.progress(64) : EntryKind.DATA;
        }

        @Override
        public EntryKind.Priority priority() {
            return kind().priority();
        }

        @Override
        public int sizeBytes() {
            return text.length();
        }
    }

    static String text(Entry entry) {
        return new String(entry.frame(), StandardCharsets.UTF_8);
    }

    @Override
    public Entry create(Predecessor previous, long index, int term, Proposal proposal) {
        String text = ((Text) proposal).text();
        if (text.isEmpty()) {
            throw new IllegalArgumentException("an empty text cannot be an entry");
        }
        return new Entry(index, term, ((Text) proposal).kind(), text.getBytes(StandardCharsets.UTF_8), null);
    }

    @Override
    public Entry noop(Predecessor previous, long index, int term) {
        return new Entry(index, term, EntryKind.NOOP, new byte[8], null);
    }

    @Override
    public byte[] snapshotContext(Entry entry) {
        return ByteBuffer.allocate(Long.BYTES).putLong(entry.index()).array();
    }

    @Override
    public Entry configuration(Predecessor previous, long index, int term, Configuration configuration) {
        return new Entry(index, term, EntryKind.CONFIGURATION, configuration.encode(), configuration);
    }
}
