package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.CoordinatorRegistry;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;

/** The registry of this broker's group coordinator replicas. Thread-safe. */
public final class Coordinators extends CoordinatorRegistry<GroupCoordinator, StoredGroups> {
    private final CoordinatorDependencies dependencies;

    public Coordinators(RaftHost host, CoordinatorDependencies dependencies) {
        super(host, dependencies.stores(), dependencies.worker(), dependencies.wallClock());
        this.dependencies = dependencies;
    }

    @Override
    protected GroupCoordinator create(int partition, RaftGroup group, StoredGroups store) {
        return new GroupCoordinator(partition, group, dependencies, store);
    }
}
