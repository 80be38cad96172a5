package dev.balsa.chaos.workload;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** The available workloads, which can run in any combination. */
public enum LoadKind {
    MIXED("producers at every acks level, consumers, a consumer group and admin queries, using the "
            + "client library"),
    RAW("produce, fetch and offset requests over raw gRPC, without the client library"),
    STORM("idempotent batches, each sent repeatedly to all brokers in parallel"),
    MEMBERS("group members over raw gRPC, which crash without leaving the group"),
    REGISTER("topic configs, checked as linearizable registers"),
    ADMIN("topics created, expanded, altered and deleted, and described after each step"),
    MEMBERSHIP("drains, controller changes, throttled rebalances and changes of the replication factor; not a default"),
    IDLE("one write every few seconds to each of many partitions, which quiesce in between; not a default"),
    KAFKA("producers, consumers, transactions and groups of every protocol, using kafka-clients; not a default"),
    COMPACTION("values and tombstones on compacted topics, checked on every replica; not a default"),
    APPENDS("sixteen writers that race with conditional appends for one partition; not a default"),
    TIERING("the other workloads on a tiered topic with small segments, and outages of the store; not a default"),
    BACKUPS(
            "backups that race with transactions and are verified, restored and deleted, and outages of the store; not a default"),
    QUEUES(
            "queues with and without key order, consumed over raw gRPC, by the Java worker and by kafka-clients; not a default"),
    BULK("a topic whose segments have the default size and are mostly full before the first fault; not a default"),
    MIRROR("mirrors of a model source, which are killed, paused, doubled and finally promoted; not a default"),
    MOVES("leadership transfers and partition reassignments under load"),
    TRANSACTIONS(
            "transactions that commit, abort, time out and are fenced, with late requests, and read_committed consumers");

    private final String description;

    LoadKind(String description) {
        this.description = description;
    }

    /** Returns the name used on the command line and in histories. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public boolean usesKafkaListener() {
        return this == KAFKA || this == QUEUES;
    }

    public boolean usesObjectStore() {
        return this == TIERING || this == BACKUPS;
    }

    /** Whether it writes records to the main topic that the history lists. A run without any is inconclusive. */
    boolean writesRecords() {
        return switch (this) {
            case MIXED, RAW, STORM, IDLE, KAFKA, APPENDS, TIERING, BACKUPS, QUEUES, TRANSACTIONS -> true;
            case MEMBERS, REGISTER, ADMIN, MEMBERSHIP, COMPACTION, MOVES, BULK, MIRROR -> false;
        };
    }

    /** Returns a one-line description. */
    public String description() {
        return description;
    }

    /** Returns the consumer groups whose coordinators these workloads use. */
    public static List<String> groups(Set<LoadKind> kinds, String group) {
        List<String> groups = new ArrayList<>(kinds.contains(MIXED) ? List.of(group) : List.of());
        if (kinds.contains(KAFKA)) {
            Arrays.stream(KafkaMember.Protocol.values()).forEach(protocol -> groups.add(protocol.group(group)));
        }
        return groups;
    }

    /** Returns the transactional ids that these workloads use throughout a run. */
    public static List<String> transactionalIds(Set<LoadKind> kinds, String group) {
        TransactionLoad load = new TransactionLoad(group);
        List<String> ids = new ArrayList<>(kinds.contains(TRANSACTIONS) ? load.ids() : List.of());
        if (kinds.contains(KAFKA)) {
            ids.add(load.kafkaId());
        }
        return ids;
    }

    /**
     * Returns the default workloads: all that need no Kafka listener, keep the partitions busy, and leave brokers,
     * controllers and other topics as they are.
     */
    public static Set<LoadKind> all() {
        return EnumSet.complementOf(
                EnumSet.of(MEMBERSHIP, IDLE, KAFKA, COMPACTION, APPENDS, TIERING, BACKUPS, QUEUES, BULK, MIRROR));
    }

    public static Optional<LoadKind> ofText(String text) {
        return Arrays.stream(values()).filter(kind -> kind.text().equals(text)).findFirst();
    }
}
