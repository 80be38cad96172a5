package dev.balsa.log.replica;

import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.LogPin;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntries;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/** A pin on a {@link ReplicaLog}. */
final class ReplicaPin implements LogPin {
    private final ReplicaLog log;
    private final long offset;
    private final CompactedPrefix prefix;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    ReplicaPin(ReplicaLog log, long offset) {
        this.log = log;
        this.offset = offset;
        // In this order, so that the prefix covers any segment that is being deleted for compaction.
        log.pinnedOffsets.add(offset);
        this.prefix = log.compacted.pin();
    }

    @Override
    public CompactedPrefix prefix() {
        return prefix;
    }

    @Override
    public EntryHeader headerAtOffset(long recordOffset) throws IOException {
        try (StoredEntries entries = log.read(() -> log.segments.readFromOffset(recordOffset, 1))) {
            return entries.list().getFirst().header();
        }
    }

    @Override
    public EntryHeader headerAtIndex(long index) throws IOException {
        return log.read(() -> log.segments.entryHeader(index));
    }

    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            log.pinnedOffsets.remove(offset);
            log.compacted.unpin(prefix);
            log.host.onCommitAdvanced(log);
        }
    }
}
