package dev.balsa.broker.tiering;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes and verifies the tiered objects of one partition. Every method blocks. */
public record SegmentUploader(PartitionLog log, ObjectStore store, ObjectKeys keys) {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentUploader.class);

    /** Consumers that keep up may still read this many segments at the end of the log. */
    private static final int RECENT_SEGMENTS = 3;

    /** Fails if the store is down, without the cost of reading a segment. */
    void probe() throws IOException {
        var _ = store.head(keys.topics() + "probe");
    }

    /** Uploads the closed segment that contains this offset, and reads its objects back. */
    RemoteSegment upload(long offset, long uploadId) throws IOException {
        SegmentFiles files = log.verifySegment(offset);
        RemoteSegment segment = files.description().withUploadId(uploadId);
        StoredObjects.write(store, logObject(keys, log, segment), files::openLog);
        StoredObjects.write(store, indexObject(segment).getKey(), files.index());
        if (log.segmentExtents().stream()
                        .filter(extent -> extent.baseOffset() > offset)
                        .count()
                >= RECENT_SEGMENTS) {
            files.dropPageCache();
        }
        return segment;
    }

    /** Reads the objects of a segment, and replaces those that are missing or corrupt. */
    void requireIntact(RemoteSegment segment) throws IOException {
        StoredObject object = logObject(keys, log, segment);
        if (StoredObjects.isIntact(store, object) && StoredObjects.isIntact(store, indexObject(segment))) {
            return;
        }
        SegmentFiles files = replace(object, segment.extent().nextOffset())
                .orElseThrow(() -> new ObjectStoreException(
                        ObjectStoreException.Kind.CORRUPT,
                        "the object " + object.getKey()
                                + " or its index is missing or corrupt, and the leader's segment"
                                + " differs from it; the scrub is about to repair it"));
        StoredObjects.write(store, indexObject(segment).getKey(), files.index());
        LOG.warn("Replaced the missing or corrupt object {} or its index from the local segment", object.getKey());
    }

    /** Uploads the segment that ends at this offset unless the object is intact. Empty if it has other bytes. */
    public Optional<SegmentFiles> replace(StoredObject object, long nextOffset) throws IOException {
        SegmentFiles files = log.verifySegment(nextOffset - 1);
        if (files.description().logChecksum() != object.getChecksum()
                || files.description().extent().sizeBytes() != object.getSizeBytes()) {
            return Optional.empty();
        }
        StoredObjects.write(store, object, files::openLog);
        return Optional.of(files);
    }

    static StoredObject logObject(ObjectKeys keys, PartitionLog log, RemoteSegment segment) {
        return keys.segmentLog(log.descriptor().topicId(), log.descriptor().partition(), segment);
    }

    private StoredObject indexObject(RemoteSegment segment) {
        return keys.segmentIndex(log.descriptor().topicId(), log.descriptor().partition(), segment);
    }
}
