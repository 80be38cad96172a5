package dev.balsa.broker.metadata;

/**
 * The cluster feature levels. A broker writes a disk or peer format only once the level that introduced it is committed
 * in the metadata log, so a cluster can be upgraded one broker at a time. The level never decreases.
 */
public final class FeatureLevel {
    /** The level of a cluster whose metadata log has no feature level record. */
    public static final int BASELINE = 1;

    /**
     * Adds journal format 4, the metadata records for feature levels and cluster recovery, and the topic options for
     * batch size and timestamps.
     */
    public static final int OPERATIONS = 2;

    /** Adds transaction markers, the transaction state of partitions and groups, and the transaction coordinator. */
    public static final int TRANSACTIONS = 3;

    /** Adds the metadata records for draining and decommissioning brokers, changing controllers, and rebalancing. */
    public static final int MEMBERSHIP = 4;

    /**
     * Adds the metadata records for users, ACLs and quotas, and the principal of a group member's pattern subscription.
     */
    public static final int SECURITY = 5;

    /** Adds the peer messages with which idle partitions stop their heartbeats. */
    public static final int QUIESCENCE = 6;

    /** Adds the address of the Kafka listener to broker registrations, and Kafka's classic group protocol. */
    public static final int KAFKA = 7;

    /**
     * Adds compacted topics: their options, the COMPACT entry, compacted files and version 3 of the producer snapshot.
     */
    public static final int COMPACTION = 8;

    /** The highest level that this version supports; new clusters start at it. */
    public static final int LATEST = COMPACTION;

    private FeatureLevel() {}
}
