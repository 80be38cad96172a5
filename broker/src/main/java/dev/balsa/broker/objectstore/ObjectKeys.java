package dev.balsa.broker.objectstore;

import dev.balsa.log.RemoteSegment;
import dev.balsa.proto.internal.v1.StoredBackupJob;
import dev.balsa.proto.internal.v1.StoredObject;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names the objects of one cluster. A cluster writes and deletes only keys that contain its own id. */
public record ObjectKeys(String clusterId) {
    /** The manifests of all clusters, so that one short listing finds every backup. */
    public static final String MANIFESTS = "backups/";

    /** A second copy of each manifest, which outlasts the removal of that folder. */
    public static final String MANIFEST_COPIES = "backup-copies/";

    /** All other objects, by cluster. */
    public static final String CLUSTERS = "clusters/";

    private static final String BACKUP_DATA = "/backup-data/";
    private static final String COPY = ".copy";
    private static final Pattern STORED_TWICE = Pattern.compile(".*\\.(partition|contents|metadata|rows)");
    private static final String PARTITION = "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/(\\d{1,9})";
    private static final Pattern OF_PARTITION = Pattern.compile(".*/(" + PARTITION + ")/[^/]+");
    private static final Pattern SEGMENT = Pattern.compile("clusters/[^/]+/topics/" + PARTITION
            + "/00(\\d{18})-00(\\d{18})-([0-9a-f]{8})(?:-([0-7][0-9a-f]{15}))?(\\.log|-[0-9a-f]{8}\\.idx)");

    /**
     * What the key of a tiered object says about its segment.
     *
     * @param logKey the key of the segment's records; another one if this is that of its index
     */
    public record SegmentKey(
            UUID topicId, int partition, long baseOffset, long nextOffset, int checksum, long uploadId, String logKey) {
        /** Returns empty unless the key is that of a tiered object, of any cluster. */
        public static Optional<SegmentKey> parse(String key) {
            Matcher parts = SEGMENT.matcher(key);
            return parts.matches()
                    ? Optional.of(new SegmentKey(
                            UUID.fromString(parts.group(1)),
                            Integer.parseInt(parts.group(2)),
                            Long.parseLong(parts.group(3)),
                            Long.parseLong(parts.group(4)),
                            Integer.parseUnsignedInt(parts.group(5), 16),
                            parts.group(6) == null ? 0 : Long.parseLong(parts.group(6), 16),
                            key.substring(0, parts.start(7)) + ".log"))
                    : Optional.empty();
        }
    }

    /** Returns the keys of the cluster that owns a manifest or any other object. */
    public static ObjectKeys ofOwner(String key) {
        String[] parts = key.split("/", 3);
        return new ObjectKeys(parts.length == 3 ? parts[1] : "");
    }

    /** Returns {@code <topic id>/<partition>}, or an empty string if the object belongs to no partition. */
    public static String partitionOf(String key) {
        Matcher parts = OF_PARTITION.matcher(key);
        return parts.matches() ? parts.group(1) : "";
    }

    /** Returns the key of the other copy of an object that holds no records, and that is therefore stored twice. */
    public static Optional<String> otherCopy(String key) {
        if (key.startsWith(MANIFESTS)) {
            return Optional.of(MANIFEST_COPIES + key.substring(MANIFESTS.length()));
        } else if (key.startsWith(MANIFEST_COPIES)) {
            return Optional.of(MANIFESTS + key.substring(MANIFEST_COPIES.length()));
        } else if (key.endsWith(COPY)) {
            return Optional.of(key.substring(0, key.length() - COPY.length()));
        }
        return STORED_TWICE.matcher(key).matches() ? Optional.of(key + COPY) : Optional.empty();
    }

    /** Returns the backup id in the key of a manifest. */
    public static String backupId(String manifestKey) {
        return manifestKey.substring(manifestKey.lastIndexOf('/') + 1, manifestKey.lastIndexOf('.'));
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

    /** The prefix of the objects that a restore has rebuilt. They are garbage once it has ended. */
    public String staging(StoredBackupJob restore) {
        return backupData("restore-" + restore.getTopicIdSeed());
    }

    /** One of the two objects, used in turn, by which a cluster notices copies of itself. */
    public String ownershipEpoch(long sequence) {
        return markers() + "ownership/" + sequence % 2;
    }

    /** An object that sorts after the second copies of the manifests. A listing without it has ended early. */
    public String endOfManifests() {
        return MANIFEST_COPIES + clusterId + "/markers/end";
    }

    /** Returns a key in the same folder that no object has. Its deletion tests the right to delete there. */
    public static String probeBeside(String key) {
        return key.substring(0, key.lastIndexOf('/') + 1) + "probe";
    }

    /** The prefix of the objects by which {@link SharedObjectStorage} recognizes the store. */
    public String markers() {
        return CLUSTERS + clusterId + "/markers/";
    }

    /** The prefix of all tiered segments. */
    public String topics() {
        return CLUSTERS + clusterId + "/topics/";
    }

    /** The prefix of the tiered segments of one partition. */
    String partition(UUID topicId, int partition) {
        return topics() + topicId + "/" + partition + "/";
    }

    public StoredObject segmentLog(UUID topicId, int partition, RemoteSegment segment) {
        return StoredObjects.reference(
                segment(topicId, partition, segment) + ".log", segment.extent().sizeBytes(), segment.logChecksum());
    }

    public StoredObject segmentIndex(UUID topicId, int partition, RemoteSegment segment) {
        return StoredObjects.reference(
                segment(topicId, partition, segment) + String.format(Locale.ROOT, "-%08x.idx", segment.indexChecksum()),
                segment.indexBytes(),
                segment.indexChecksum());
    }

    private String segment(UUID topicId, int partition, RemoteSegment segment) {
        return String.format(
                Locale.ROOT,
                "%s%020d-%020d-%08x%s",
                partition(topicId, partition),
                segment.extent().baseOffset(),
                segment.extent().nextOffset(),
                segment.logChecksum(),
                segment.uploadId() == 0 ? "" : "-" + HexFormat.of().toHexDigits(segment.uploadId()));
    }
}
