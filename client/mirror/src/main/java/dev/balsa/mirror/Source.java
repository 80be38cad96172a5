package dev.balsa.mirror;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.proto.v1.AclEntry;
import dev.balsa.proto.v1.ClientQuotaEntry;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The cluster that is copied. It is only read, and always by name. Several tasks call it at once. A call waits a few
 * seconds at most, lets the other tasks of the {@link Scheduler} run meanwhile, and may throw {@link MirrorException}.
 */
public interface Source {
    /** @param id changes when the topic is created again */
    record Topic(String id, int partitions) {}

    /** @param isDefault whether the value is built in, so that neither the topic nor its brokers set it */
    record Option(String value, boolean isDefault) {}

    /**
     * @param stableOffset the last stable offset
     * @param endOffset the high watermark
     * @param epoch the current leader epoch, or -1
     */
    record Bounds(long startOffset, long stableOffset, long endOffset, int epoch) {}

    /** A consumer group or a share group. */
    record Group(String name, boolean isShare, boolean hasMembers) {}

    /** @param offset a committed offset or a share group's start offset; -1 stands for any negative one */
    record Position(long offset, String metadata) {}

    /** A committed record, and the type of its timestamp. */
    record SourceRecord(BatchRecord record, boolean hasLogAppendTime) {}

    /**
     * All committed records, possibly none, from a reader's previous position up to its next.
     *
     * @param epoch the leader epoch in which the last of these offsets was written, or -1
     */
    record Chunk(List<SourceRecord> records, long nextOffset, int epoch) {}

    /** @param unsupported describes those that have no {@link AclEntry} */
    record Acls(List<AclEntry> entries, List<String> unsupported) {}

    /** A {@code read_committed} consumer that never resets a position. One task uses it. */
    interface Reader extends AutoCloseable {
        /** Adds partitions or moves their positions, and discards what was fetched ahead for them. */
        void seek(Map<TopicPartition, Long> offsets);

        void remove(Collection<TopicPartition> partitions);

        /**
         * Returns a few MiB at most, or one larger record. An unreachable partition is silent. One with an error, such
         * as a position out of range, must be removed or moved.
         */
        Lookup<TopicPartition, Chunk> poll(long timeoutMs);

        @Override
        void close();
    }

    String clusterId();

    /** Omits the cluster's internal topics. */
    Collection<String> topicNames();

    /** A topic that does not exist has neither a value nor an error. */
    Lookup<String, Topic> topics(Collection<String> names);

    /** Returns the effective options. */
    Lookup<String, Map<String, Option>> topicOptions(Collection<String> names);

    Lookup<TopicPartition, Bounds> bounds(Collection<TopicPartition> partitions);

    /** Names the producer of each partition's oldest open transaction, such as "producer 7", where it can. */
    Map<TopicPartition, String> openTransactions(Collection<TopicPartition> partitions);

    /** Opens a reader, which fails if it finds itself connected to another cluster. */
    Reader newReader(String clusterId);

    /** Returns whether readers have found the link so slow that one large batch may take minutes. */
    default boolean hasSlowLink() {
        return false;
    }

    /** Fails if a coordinator is unavailable. */
    List<Group> groups();

    /** Ignores offsets that are pending in a transaction. A group that does not exist has an empty map. */
    Lookup<String, Map<TopicPartition, Position>> positions(Collection<Group> groups);

    /** Returns, of these partitions of each consumer group, those with an offset pending in a transaction. */
    Lookup<String, List<TopicPartition>> pendingOffsets(Map<String, List<TopicPartition>> partitions);

    /** Returns those of the consumer groups that may have an offset pending in a transaction. All is a valid result. */
    default Collection<String> groupsInTransactions(Collection<String> groups) {
        return groups;
    }

    /** Returns the topics that are assigned to each group's members. */
    Lookup<String, Set<String>> assignedTopics(Collection<Group> groups);

    /** Returns the options that are set on each group. */
    Lookup<String, Map<String, String>> groupOptions(Collection<String> groups);

    Acls acls();

    List<ClientQuotaEntry> quotas();

    /** Returns the kinds of items, topics or groups, of which the source's ACLs may hide some from a listing. */
    default Set<Tally.Subject> hiddenSubjects() {
        return Set.of();
    }

    /** Describes what no client can copy, such as passwords. */
    List<String> omissions();
}
