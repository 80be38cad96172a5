package dev.balsa.broker.backup.restore;

import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentFormat;
import dev.balsa.proto.internal.v1.StoredObject;
import dev.balsa.raft.log.Entry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/** A remote segment of a restored partition, and the object that it is copied from. */
record SourceSegment(RemoteSegment segment, StoredObject log) {
    /** Makes a segment of consecutive entries. Blocks. */
    static SourceSegment stage(RestoreStore store, String partition, List<Entry> entries) throws IOException {
        byte[] file = SegmentFormat.encode(entries);
        RemoteSegment segment = SegmentFormat.scan(new ByteArrayInputStream(file), file.length, _ -> {})
                .description();
        return new SourceSegment(
                segment, store.stage(partition + "/" + segment.extent().baseOffset(), ".log", file));
    }

    /** Makes a segment without records. Blocks. */
    static SourceSegment gap(RestoreStore store, String partition, long startOffset, long endOffset, long appendTimeMs)
            throws IOException {
        return stage(store, partition, Gaps.entries(1, 1, 1, startOffset, endOffset, appendTimeMs));
    }

    /** The index need not exist, since a restore rebuilds it. */
    Stream<StoredObject> objects() {
        String stem = log.getKey().substring(0, log.getKey().lastIndexOf('.'));
        return Stream.of(
                log,
                StoredObjects.reference(
                        stem + "-" + HexFormat.of().toHexDigits(segment.indexChecksum()) + ".idx",
                        segment.indexBytes(),
                        segment.indexChecksum()));
    }

    long nextOffset() {
        return segment.extent().nextOffset();
    }
}
