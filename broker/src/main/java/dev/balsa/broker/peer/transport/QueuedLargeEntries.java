package dev.balsa.broker.peer.transport;

import dev.balsa.raft.log.Entry;
import java.util.IdentityHashMap;

/**
 * Limits the large entries in the queues to all peers. Each lagging peer gets its own copies from storage, so limits
 * per peer alone would let their number exhaust the heap. Thread-safe.
 */
final class QueuedLargeEntries {
    /** A batch has at most a sixteenth of the heap. */
    static final int MAX_ENTRIES = 6;

    /** How often each entry is queued. One that goes to several peers takes its memory once. */
    private final IdentityHashMap<Entry, Integer> references = new IdentityHashMap<>();

    /** @param isPeersFirst if false, half of the limit is left to other peers, in case this one is slow */
    synchronized boolean tryAdd(Entry entry, boolean isPeersFirst) {
        int limit = isPeersFirst ? MAX_ENTRIES : MAX_ENTRIES / 2;
        if (references.size() >= limit && !references.containsKey(entry)) {
            return false;
        }
        references.merge(entry, 1, Integer::sum);
        return true;
    }

    synchronized void remove(Entry entry) {
        references.computeIfPresent(entry, (_, count) -> count > 1 ? count - 1 : null);
    }
}
