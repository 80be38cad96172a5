package dev.balsa.client.admin;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The topics and offsets in a backup.
 *
 * @param topics ordered by name
 * @param lost what the scrub has found, if the backup is this cluster's; covers up to 64 objects
 */
public record BackupContents(
        BackupDescription backup, List<Topic> topics, List<LostRange> lost, Protection protection) {
    public BackupContents {
        topics = List.copyOf(topics);
        lost = List.copyOf(lost);
    }

    /**
     * How long S3 Object Lock keeps the objects of the backup.
     *
     * @param untilMs Unix time before which no lock ends; 0 if any object has no lock, or if that is unknown
     * @param unknown whether the broker was not allowed to read the locks
     * @param incomplete whether the store rejected an extension of the locks of the objects that the backup shares
     */
    public record Protection(long untilMs, boolean unknown, boolean incomplete) {}

    /** A topic with the options that it sets, and its partitions in order. */
    public record Topic(String name, int replicationFactor, Map<String, String> configs, List<Partition> partitions) {
        public Topic {
            configs = Collections.unmodifiableMap(new TreeMap<>(configs));
            partitions = List.copyOf(partitions);
        }
    }

    /** The records of a partition. The end offset is exclusive. */
    public record Partition(int partition, long startOffset, long endOffset, long sizeBytes) {}
}
