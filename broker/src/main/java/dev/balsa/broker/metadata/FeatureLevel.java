package dev.balsa.broker.metadata;

/**
 * The cluster feature levels. A broker writes a disk or peer format only once the level that introduced it is committed
 * in the metadata log, so a cluster can be upgraded one broker at a time. The level never decreases.
 */
public final class FeatureLevel {
    /** The level of a metadata log without a level record. A cluster's first registration writes that record. */
    public static final int UNSET = 1;

    /** The lowest level that this version supports. */
    public static final int BASELINE = 8;

    /** Version 2 of the file {@code balsa.history}. */
    public static final int COMPRESSED_LINEAGES = 9;

    /** Kafka's options and administrative state in the metadata log, and batches above 8 MiB. */
    public static final int KAFKA_ADMINISTRATION = 9;

    /** Followers serve fetches, and report their readers to the leader. */
    public static final int FOLLOWER_FETCH = 9;

    /** Leaders check the expected end offset and the topic id of a write. */
    public static final int CONDITIONAL_APPEND = 9;

    /** Transaction coordinators split writes by key, and store the partition counts that they used. */
    public static final int KEYED_TRANSACTIONS = 9;

    /** TIERED entries, backups and restores. */
    public static final int OBJECT_STORAGE = 9;

    /** SHARE entries, and share groups in the metadata log and in {@code __groups}. */
    public static final int QUEUES = 9;

    /** The peer call {@code ReleaseReplica}, and logs whose initial configuration has a learner but no voter. */
    public static final int REPLICA_REBUILD = 9;

    /** The highest level that this version supports; new clusters start at it. */
    public static final int LATEST = COMPRESSED_LINEAGES;

    private FeatureLevel() {}

    /** Returns the cause and the remedy for a cluster whose level is below {@link #BASELINE}. */
    public static String describeTooLow(int level) {
        return "the cluster is at feature level " + level + ", but this version of Balsa needs at least " + BASELINE
                + "; run an earlier version that supports both levels on every broker, raise the level with"
                + " `balsa cluster features --upgrade`, and stop each broker with SIGTERM before you upgrade it";
    }
}
