package dev.balsa.broker.queue.state;

import dev.balsa.raft.log.EntryKind;
import java.util.ArrayList;
import java.util.List;

/** Encodes changes as the payloads of QUEUE entries. Not thread-safe. */
public final class QueuePayload {
    public static final EntryKind KIND = EntryKind.progress(64);

    /** An entry exceeds this by at most one change, of which the longest has a cause of 1 KiB. */
    private static final int FULL_BYTES = 12 << 10;

    private final List<ChangeWriter> entries = new ArrayList<>();
    private long lastQueueId;

    public void add(long queueId, QueueChange change) {
        boolean startsEntry = entries.isEmpty() || entries.getLast().sizeBytes() >= FULL_BYTES;
        if (startsEntry) {
            entries.add(new ChangeWriter());
        }
        if (startsEntry || queueId != lastQueueId) {
            entries.getLast().numbers(ChangeWriter.QUEUE, queueId);
            lastQueueId = queueId;
        }
        entries.getLast().change(change);
    }

    /** Returns the payloads, which must be appended in order. */
    public List<byte[]> encode() {
        return entries.stream().map(ChangeWriter::toBytes).toList();
    }
}
