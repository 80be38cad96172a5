package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.statemachine.RecordEntryFactory;
import dev.balsa.broker.statemachine.ReplicaFactory;
import dev.balsa.log.replica.PartitionLog;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.RaftHost;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The registry of this broker's group coordinator replicas. Thread-safe. */
public final class Coordinators implements ReplicaFactory {
    private final RaftHost host;
    private final CoordinatorPorts ports;
    private final ConcurrentSkipListMap<GroupId, GroupCoordinator> byGroup = new ConcurrentSkipListMap<>();

    public Coordinators(RaftHost host, CoordinatorPorts ports) {
        this.host = host;
        this.ports = ports;
    }

    @Override
    public void start(PartitionLog log, RaftSettings raft) throws IOException {
        GroupId group = log.descriptor().group();
        StoredGroups store = ports.stores().apply(group);
        store.load();
        AtomicReference<GroupCoordinator> started = new AtomicReference<>();
        host.start(log, raft, new RecordEntryFactory(ports.wallClock()), store.attach(log), handle -> {
            GroupCoordinator coordinator = new GroupCoordinator(log.descriptor().partition(), handle, ports, store);
            started.set(coordinator);
            return coordinator.listener();
        });
        byGroup.put(group, Objects.requireNonNull(started.get()));
    }

    @Override
    public boolean isMember(GroupId group) {
        GroupCoordinator coordinator = byGroup.get(group);
        return coordinator != null && coordinator.isMember();
    }

    @Override
    public void stop(GroupId group, Runnable whenStopped) {
        GroupCoordinator coordinator = byGroup.remove(group);
        if (coordinator == null) {
            whenStopped.run();
            return;
        }
        host.stop(group, () -> {
            coordinator.listener().onHalted("stopped");
            // Queued after any pending checkpoint.
            ports.worker().execute(whenStopped);
        });
    }

    @Override
    public void forget(GroupId group) throws IOException {
        ports.stores().apply(group).delete();
    }

    public @Nullable GroupCoordinator find(GroupId group) {
        return byGroup.get(group);
    }

    /** Returns the local replica of this partition of the group topic, or null. */
    public @Nullable GroupCoordinator find(int partition) {
        for (GroupCoordinator coordinator : byGroup.values()) {
            if (coordinator.partition() == partition) {
                return coordinator;
            }
        }
        return null;
    }

    public List<GroupCoordinator> all() {
        return List.copyOf(byGroup.values());
    }
}
