package dev.balsa.broker.partition.tiering;

import dev.balsa.broker.objectstore.ObjectKeys;
import dev.balsa.broker.objectstore.StoredObjects;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes and verifies the objects of one partition. Every method blocks. */
record SegmentUploader(PartitionLog log, ObjectStore store, ObjectKeys keys) {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentUploader.class);

    /** Consumers that keep up may still read this many segments at the end of the log. */
    private static final int RECENT_SEGMENTS = 3;

    /** Fails if the store is down, without the cost of reading a segment. */
    void probe() throws IOException {
        var _ = store.head(keys.topics() + "probe");
    }

    /** Uploads the closed segment that contains this offset, and reads its objects back. */
    RemoteSegment upload(long offset) throws IOException {
        SegmentFiles files = log.verifySegment(offset);
        write(files);
        if (log.segmentExtents().stream()
                        .filter(extent -> extent.baseOffset() > offset)
                        .count()
                >= RECENT_SEGMENTS) {
            files.dropPageCache();
        }
        return files.description();
    }

    /** Reads the objects of a segment, and replaces those that are lost or damaged. */
    void requireIntact(RemoteSegment segment) throws IOException {
        if (isIntact(logObject(segment)) && isIntact(indexObject(segment))) {
            return;
        }
        String key = logObject(segment).getKey();
        SegmentFiles files = log.verifySegment(segment.extent().nextOffset() - 1);
        if (!files.description().equals(segment)) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.CORRUPT,
                    "the object " + key + " or its index is lost or damaged, and the leader's segment differs from it;"
                            + " move the leadership to the broker that uploaded it");
        }
        LOG.warn("the object {} or its index is lost or damaged; replacing it from the local segment", key);
        write(files);
    }

    /** Never overwrites an intact object, which some servers lose if the upload is interrupted. */
    private void write(SegmentFiles files) throws IOException {
        StoredObject object = logObject(files.description());
        if (!isIntact(object)) {
            store.put(object.getKey(), object.getSizeBytes(), files::openLog);
            StoredObjects.verify(store, object);
        }
        StoredObjects.write(store, indexObject(files.description()).getKey(), files.index());
    }

    private boolean isIntact(StoredObject object) throws IOException {
        if (store.head(object.getKey()).orElse(-1) != object.getSizeBytes()) {
            return false;
        }
        try {
            StoredObjects.verify(store, object);
            return true;
        } catch (ObjectStoreException e) {
            if (e.kind() != ObjectStoreException.Kind.CORRUPT) {
                throw e;
            }
            return false;
        }
    }

    private StoredObject logObject(RemoteSegment segment) {
        return StoredObject.newBuilder()
                .setKey(keys.segmentLog(
                        log.descriptor().topicId(), log.descriptor().partition(), segment))
                .setSizeBytes(segment.extent().sizeBytes())
                .setChecksum(segment.logChecksum())
                .build();
    }

    private StoredObject indexObject(RemoteSegment segment) {
        return StoredObject.newBuilder()
                .setKey(keys.segmentIndex(
                        log.descriptor().topicId(), log.descriptor().partition(), segment))
                .setSizeBytes(segment.indexBytes())
                .setChecksum(segment.indexChecksum())
                .build();
    }
}
