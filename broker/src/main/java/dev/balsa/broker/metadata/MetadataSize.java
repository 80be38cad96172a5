package dev.balsa.broker.metadata;

import java.util.Map;

/** Estimates the heap that a metadata image takes on every node, with its indexes and its copies during a change. */
public final class MetadataSize {
    /** Includes the partition's entry in the leadership table. */
    public static final int PARTITION_BYTES = 1 << 10;

    private static final int TOPIC_BYTES = 256;
    public static final int QUEUE_BYTES = 1 << 10;
    /** The samples that health checks and metrics take of each partition of a queue. */
    public static final int QUEUE_PARTITION_BYTES = 256;

    /** The source of a mirror topic, and its latest report. */
    private static final int MIRROR_BYTES = 1 << 10;

    private static final int SECURITY_ENTRY_BYTES = 512;
    private static final int OPTION_BYTES = 128;

    private MetadataSize() {}

    /** Visits every topic, queue, ACL, user and quota. */
    public static long of(MetadataImage image) {
        long bytes = (long) PARTITION_BYTES * image.partitions().size();
        for (QueueImage queue : image.queues().all()) {
            bytes += QUEUE_BYTES
                    + (long) QUEUE_PARTITION_BYTES
                            * image.topicOf(queue).partitions().size();
        }
        bytes += (long) TOPIC_BYTES * image.topics().size();
        return bytes + ofOptions(image) + ofSecurity(image);
    }

    /** The part of {@link #of} that options take. */
    public static long ofOptions(MetadataImage image) {
        long bytes = 0;
        for (TopicImage topic : image.topics().values()) {
            bytes += ofOptions(topic);
        }
        for (Map<String, String> options : image.dynamicConfigs().values()) {
            bytes += ofScope(options);
        }
        return bytes;
    }

    /** The part of {@link #of} that ACLs, users and quotas take. */
    public static long ofSecurity(MetadataImage image) {
        long bytes = 0;
        for (String key : image.security().entries().keySet()) {
            bytes += ofSecurityEntry(key);
        }
        return bytes;
    }

    /** A topic with its options, but without its partitions. */
    public static long ofTopic(TopicImage topic) {
        return TOPIC_BYTES + ofOptions(topic);
    }

    /** The run-time options of one group or broker. */
    public static long ofScope(Map<String, String> options) {
        return TOPIC_BYTES + of(options);
    }

    public static long ofSecurityEntry(String key) {
        // The key repeats the entry's names.
        return SECURITY_ENTRY_BYTES + 2L * key.length();
    }

    private static long ofOptions(TopicImage topic) {
        long bytes = of(topic.configs());
        if (topic.mirror() != null) {
            bytes += MIRROR_BYTES
                    + topic.mirror().getDivergence().length()
                    + of(topic.mirror().getCopiedConfigsMap());
        }
        return bytes;
    }

    private static long of(Map<String, String> options) {
        long bytes = 0;
        for (String value : options.values()) {
            bytes += OPTION_BYTES + value.length();
        }
        return bytes;
    }
}
