package dev.balsa.broker.tiering;

import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.SegmentIndexRow;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Divides a remote segment into blocks of whole entries, which are downloaded and cached as units. Immutable. */
record BlockIndex(List<Range> ranges) implements RemoteCache.Value {
    /** The default fetch size, and below the size at which G1 treats an array as humongous. */
    static final int BLOCK_BYTES = 1 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(BlockIndex.class);
    private static final int RANGE_HEAP_BYTES = 56;
    private static final int REBUILT_ROW_BYTES = 64 << 10;

    /**
     * @param position 0 for the first block, which includes the segment's header
     * @param maxTimestampMs the largest timestamp in this block and the preceding ones
     */
    record Range(long position, int lengthBytes, long baseOffset, long nextOffset, long maxTimestampMs) {}

    /** Downloads the index object or, if it is corrupt, scans the log object. Blocks. */
    static BlockIndex download(
            ObjectStore store, StoredObject index, String logKey, RemoteSegment segment, Consumer<String> onCorrupt)
            throws IOException {
        String indexKey = index.getKey();
        Optional<List<SegmentIndexRow>> rows = Optional.empty();
        try {
            rows = LogDirectories.indexRows(StoredObjects.read(store, index));
        } catch (ObjectStoreException e) {
            if (!e.isMissingOrCorrupt()) {
                throw e;
            }
        }
        if (rows.isEmpty()) {
            onCorrupt.accept(indexKey);
            rows = Optional.of(scan(store, logKey, segment.extent()));
            LOG.warn("Scanned a whole segment, because its index object {} is missing or corrupt", indexKey);
        }
        return of(segment, rows.get());
    }

    /** A block exceeds {@link #BLOCK_BYTES} only if no row divides it. */
    static BlockIndex of(RemoteSegment segment, List<SegmentIndexRow> rows) {
        SegmentExtent extent = segment.extent();
        List<SegmentIndexRow> ends = new ArrayList<>(rows);
        ends.add(new SegmentIndexRow(extent.nextOffset(), extent.sizeBytes(), segment.maxTimestampMs()));
        List<Range> ranges = new ArrayList<>();
        var start = new SegmentIndexRow(extent.baseOffset(), 0, -1);
        for (int i = 0; i < ends.size(); i++) {
            if (i + 1 == ends.size() || ends.get(i + 1).position() - start.position() > BLOCK_BYTES) {
                SegmentIndexRow end = ends.get(i);
                if (end.offset() > start.offset()) {
                    ranges.add(new Range(
                            start.position(),
                            Math.toIntExact(end.position() - start.position()),
                            start.offset(),
                            end.offset(),
                            end.maxTimestampBeforeMs()));
                }
                start = end;
            }
        }
        return new BlockIndex(List.copyOf(ranges));
    }

    /** Returns the blocks that end after this offset. */
    Stream<Range> from(long offset) {
        return ranges.stream().dropWhile(range -> range.nextOffset() <= offset);
    }

    @Override
    public long sizeBytes() {
        return (long) RANGE_HEAP_BYTES * ranges.size();
    }

    private static List<SegmentIndexRow> scan(ObjectStore store, String key, SegmentExtent extent) throws IOException {
        List<SegmentIndexRow> rows = new ArrayList<>();
        ByteBuffer window = ByteBuffer.wrap(store.get(key, 0, BLOCK_BYTES));
        long windowPosition = 0;
        long offset = extent.baseOffset();
        long maxTimestampMs = -1;
        try {
            for (long position = RemoteBlock.firstEntryAt(window); position < extent.sizeBytes(); ) {
                if (position + EntryFrame.HEADER_BYTES > windowPosition + window.limit()) {
                    window = ByteBuffer.wrap(store.get(key, position, BLOCK_BYTES));
                    windowPosition = position;
                }
                EntryHeader header = RemoteBlock.header(window, (int) (position - windowPosition), offset);
                if (rows.isEmpty() || position - rows.getLast().position() >= REBUILT_ROW_BYTES) {
                    rows.add(new SegmentIndexRow(offset, position, maxTimestampMs));
                }
                maxTimestampMs = Math.max(maxTimestampMs, header.maxTimestampMs());
                offset = header.nextOffset();
                position += header.lengthBytes();
            }
        } catch (CorruptEntryException e) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.CORRUPT,
                    "object " + key + " has no valid index, and is corrupt at offset " + offset,
                    e);
        }
        return rows;
    }
}
