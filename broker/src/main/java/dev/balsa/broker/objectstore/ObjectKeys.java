package dev.balsa.broker.objectstore;

import dev.balsa.log.RemoteSegment;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names the objects of one cluster. A cluster writes and deletes only keys that contain its own id. */
public record ObjectKeys(String clusterId) {
    /** The manifests of all clusters, so that one short listing finds every backup. */
    public static final String MANIFESTS = "backups/";

    /** All other objects, by cluster. */
    public static final String CLUSTERS = "clusters/";

    private static final String BACKUP_DATA = "/backup-data/";
    private static final Pattern SEGMENT = Pattern.compile(
            "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/(\\d{1,9})/\\d{20}-(00\\d{18})-[-0-9a-f]+\\.(?:log|idx)");

    /** What the key of a tiered object says about its records. */
    public record SegmentKey(UUID topicId, int partition, long nextOffset) {}

    /** Returns empty unless the key is that of a tiered object of this cluster. */
    public Optional<SegmentKey> parseSegment(String key) {
        Matcher parts = SEGMENT.matcher(key.startsWith(topics()) ? key.substring(topics().length()) : "");
        return parts.matches()
                ? Optional.of(new SegmentKey(
                        UUID.fromString(parts.group(1)),
                        Integer.parseInt(parts.group(2)),
                        Long.parseLong(parts.group(3))))
                : Optional.empty();
    }

    /** Whether a backup has uploaded the object, as opposed to a tiered partition. */
    public static boolean isBackupData(String key) {
        return key.contains(BACKUP_DATA);
    }

    public String manifest(String backupId) {
        return MANIFESTS + clusterId + "/" + backupId + ".manifest";
    }

    /** The prefix of everything that backups upload, except their manifests. */
    public String backupData() {
        return CLUSTERS + clusterId + BACKUP_DATA;
    }

    /** The prefix of what one backup uploads. Later backups may refer to these objects. */
    public String backupData(String backupId) {
        return backupData() + backupId + "/";
    }

    /** The prefix of the empty objects by which a cluster notices copies of itself. */
    public String claims() {
        return markers() + "claims/";
    }

    /** The prefix of the objects by which {@link SharedObjectStorage} recognizes the store. */
    public String markers() {
        return CLUSTERS + clusterId + "/markers/";
    }

    /** The prefix of all tiered segments. */
    public String topics() {
        return CLUSTERS + clusterId + "/topics/";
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
