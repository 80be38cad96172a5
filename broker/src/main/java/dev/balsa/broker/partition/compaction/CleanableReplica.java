package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.replication.retention.RetentionPolicy;
import dev.balsa.log.PartitionLog;
import java.util.List;
import java.util.Optional;

/** A replica as the cleaner sees it. The cleaner calls these methods on its own thread, so they must be thread-safe. */
public interface CleanableReplica {
    /**
     * The committed goal of compaction.
     *
     * @param boundaryOffset records below it are to be compacted
     * @param tombstoneOffset tombstones below it may be removed
     * @param endOffset records below it are to be in the prefix; at least the boundary
     * @param aborted complete below the end, for records that the prefix does not cover
     */
    record Target(long boundaryOffset, long tombstoneOffset, long endOffset, AbortedLookup aborted) {}

    PartitionLog log();

    Target target();

    /** Empty while the topic is unknown. */
    Optional<RetentionPolicy> policy();

    /** The offset up to which a staged Raft snapshot needs the prefix, or 0. */
    long snapshotOffset();

    /** The other brokers with a replica, the leader first. */
    List<Integer> peers();

    /** Called after a pass or transfer has extended or replaced the prefix. */
    void onPrefixChanged();
}
