package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.replication.leadership.ElectionHistory;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reports request statistics and the election history since startup. Served from memory. */
public final class ActivityApi {
    /**
     * A new leader, of any partition in the cluster.
     *
     * @param atMs when this broker learned of it, in epoch milliseconds
     * @param partition null for the controller quorum
     * @param previousLeaderId equal to {@code leaderId} after a re-election
     */
    public record Election(long atMs, @Nullable PartitionId partition, int term, int previousLeaderId, int leaderId) {}

    /**
     * @param sinceMs the start of the period that the list covers, in epoch milliseconds
     * @param elections oldest first; without those of deleted topics
     */
    public record Elections(long sinceMs, List<Election> elections) {}

    private final ElectionHistory history;
    private final MetadataSource metadata;
    private final Supplier<Optional<BrokerStats>> stats;
    private final AccessControl accessControl;

    public ActivityApi(
            ElectionHistory history,
            MetadataSource metadata,
            Supplier<Optional<BrokerStats>> stats,
            AccessControl accessControl) {
        this.accessControl = accessControl;
        this.history = history;
        this.metadata = metadata;
        this.stats = stats;
    }

    /** Empty if this broker collects no metrics. Takes time linear in the number of partitions. */
    public Optional<BrokerStats> stats(RequestContext context) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        return stats.get();
    }

    public Elections elections(RequestContext context) throws FailureException {
        accessControl.of(context).require(AclOperation.DESCRIBE, Resource.CLUSTER);
        MetadataImage image = metadata.image();
        ElectionHistory.Snapshot snapshot = history.snapshot();
        List<Election> elections = new ArrayList<>();
        for (ElectionHistory.Change change : snapshot.changes()) {
            PartitionAssignment assignment = image.partition(change.group());
            if (assignment != null || change.group().equals(RaftGroupId.METADATA)) {
                PartitionId partition = assignment == null
                        ? null
                        : new PartitionId(
                                assignment.topic(), assignment.partition().partition());
                elections.add(new Election(
                        change.atMs(), partition, change.term(), change.previousLeaderId(), change.leaderId()));
            }
        }
        return new Elections(snapshot.sinceMs(), elections);
    }
}
