package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.broker.coordinator.group.decide.GroupSettings;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.util.List;

/** The registry of this broker's group coordinator replicas. Thread-safe. */
public final class Coordinators extends CoordinatorRegistry<GroupCoordinator, StoredGroups> {
    private final CoordinatorDependencies dependencies;
    private final Rejections rejections = new Rejections();

    public Coordinators(RaftHost host, CoordinatorDependencies dependencies) {
        super(host, dependencies.stores(), dependencies.worker(), dependencies.wallClock());
        this.dependencies = dependencies;
    }

    @Override
    protected GroupCoordinator create(int partition, RaftGroup group, StoredGroups store) {
        return new GroupCoordinator(partition, group, dependencies, store, rejections);
    }

    /** @param partitions of the group topic, which have equal shares of each limit */
    public List<LimitUsage> limits(int partitions, HeapAccount heap) {
        GroupSettings settings = dependencies.settings();
        return List.of(
                rejections
                        .usage(
                                Limit.STORED_GROUPS,
                                fullest(replica ->
                                                replica.state().groups().sizes().bytes())
                                        * partitions,
                                settings.maxStoredBytes() * partitions)
                        .heldBy(largest(replica -> replica.holding(ActiveCoordinator::largestStored), partitions)),
                rejections
                        .usage(
                                Limit.GROUP_MEMORY,
                                fullest(GroupCoordinator::usedBytes) * partitions,
                                settings.maxStateBytes() * partitions)
                        .heldBy(largest(replica -> replica.holding(ActiveCoordinator::largestInMemory), partitions))
                        .orFuller(heap));
    }
}
