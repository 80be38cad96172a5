package dev.balsa.log.segment;

import java.nio.file.Path;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An LRU cache of the sparse indexes of closed segments. Thread-safe. */
final class IndexCache {
    private record Key(SegmentDirectory owner, Path log) {}

    private record Cached(ClosedSegment segment, SparseIndex index) {
        long sizeBytes() {
            return index.sizeBytes();
        }
    }

    private final long maxBytes;
    private final Map<Key, Cached> indexes = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    IndexCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Returns only an index that was cached for this very object. A repair replaces the object by one that may be
     * equal, and a reader of the old one may cache an incomplete index after that.
     */
    @SuppressWarnings("ReferenceEquality")
    synchronized @Nullable SparseIndex get(SegmentDirectory owner, ClosedSegment segment) {
        Cached cached = indexes.get(new Key(owner, segment.path()));
        return cached != null && cached.segment() == segment ? cached.index() : null;
    }

    synchronized void put(SegmentDirectory owner, ClosedSegment segment, SparseIndex index) {
        Cached replaced = indexes.put(new Key(owner, segment.path()), new Cached(segment, index));
        bytes += index.sizeBytes() - (replaced == null ? 0 : replaced.sizeBytes());
        for (Iterator<Cached> each = indexes.values().iterator(); bytes > maxBytes && each.hasNext(); ) {
            bytes -= each.next().sizeBytes();
            each.remove();
        }
    }

    synchronized void invalidate(SegmentDirectory owner, Path log) {
        Cached removed = indexes.remove(new Key(owner, log));
        bytes -= removed == null ? 0 : removed.sizeBytes();
    }

    synchronized void invalidateAll(SegmentDirectory owner) {
        for (Iterator<Map.Entry<Key, Cached>> each = indexes.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Key, Cached> entry = each.next();
            if (entry.getKey().owner == owner) {
                bytes -= entry.getValue().sizeBytes();
                each.remove();
            }
        }
    }
}
