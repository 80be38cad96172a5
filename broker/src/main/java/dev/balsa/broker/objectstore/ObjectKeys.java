package dev.balsa.broker.objectstore;

import dev.balsa.log.RemoteSegment;
import java.util.Locale;
import java.util.UUID;

/** Names the objects of one cluster. A cluster writes and deletes only keys that contain its own id. */
public record ObjectKeys(String clusterId) {
    /** The manifests of all clusters, so that one short listing finds every backup. */
    public static final String MANIFESTS = "backups/";

    public String manifest(String backupId) {
        return MANIFESTS + clusterId + "/" + backupId + ".manifest";
    }

    /** The prefix of everything that backups upload, except their manifests. */
    public String backupData() {
        return "clusters/" + clusterId + "/backup-data/";
    }

    /** The prefix of what one backup uploads. Later backups may refer to these objects. */
    public String backupData(String backupId) {
        return backupData() + backupId + "/";
    }

    /** The prefix of all tiered segments. */
    public String topics() {
        return "clusters/" + clusterId + "/topics/";
    }

    public String segmentLog(UUID topicId, int partition, RemoteSegment segment) {
        return segment(topicId, partition, segment) + ".log";
    }

    /** Includes the index's checksum, because replicas may use different index intervals. */
    public String segmentIndex(UUID topicId, int partition, RemoteSegment segment) {
        return segment(topicId, partition, segment) + String.format(Locale.ROOT, "-%08x.idx", segment.indexChecksum());
    }

    private String segment(UUID topicId, int partition, RemoteSegment segment) {
        return String.format(
                Locale.ROOT,
                "%s%s/%d/%020d-%020d-%08x",
                topics(),
                topicId,
                partition,
                segment.extent().baseOffset(),
                segment.extent().nextOffset(),
                segment.logChecksum());
    }
}
