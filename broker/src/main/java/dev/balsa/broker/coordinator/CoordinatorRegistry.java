package dev.balsa.broker.coordinator;

import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.replication.statemachine.RecordEntryFactory;
import dev.balsa.broker.replication.statemachine.ReplicaFactory;
import dev.balsa.broker.replication.statemachine.StoredState;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.SpacePriority;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.RaftHost;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Starts, stops and finds this broker's replicas of one internal topic. Thread-safe.
 *
 * @param <C> a replica
 * @param <S> its saved state
 */
public abstract class CoordinatorRegistry<C extends Coordinator, S extends StoredState<?>> implements ReplicaFactory {
    private final RaftHost host;
    private final Function<RaftGroupId, S> stores;
    private final Executor worker;
    private final InstantSource wallClock;
    private final ConcurrentSkipListMap<RaftGroupId, C> byGroup = new ConcurrentSkipListMap<>();

    /** @param worker the executor that writes the replicas' checkpoints */
    protected CoordinatorRegistry(
            RaftHost host, Function<RaftGroupId, S> stores, Executor worker, InstantSource wallClock) {
        this.host = host;
        this.stores = stores;
        this.worker = worker;
        this.wallClock = wallClock;
    }

    /** @param store already loaded */
    protected abstract C create(int partition, RaftGroup group, S store);

    @Override
    public void start(PartitionLog log, RaftSettings raft) throws IOException {
        RaftGroupId group = log.descriptor().group();
        S store = stores.apply(group);
        store.load();
        log.setSpacePriority(SpacePriority.HIGH);
        AtomicReference<C> started = new AtomicReference<>();
        host.start(log, raft, new RecordEntryFactory(wallClock), store.attach(log), handle -> {
            C coordinator = create(log.descriptor().partition(), handle, store);
            started.set(coordinator);
            return coordinator.listener();
        });
        byGroup.put(group, Objects.requireNonNull(started.get()));
    }

    @Override
    public boolean tryRetire(RaftGroupId group) {
        C coordinator = byGroup.get(group);
        return coordinator == null || coordinator.tryRetire();
    }

    @Override
    public void stop(RaftGroupId group, Runnable whenStopped) {
        C coordinator = byGroup.remove(group);
        if (coordinator == null) {
            whenStopped.run();
            return;
        }
        host.stop(group, () -> {
            coordinator.listener().onHalted("stopped");
            // Queued after any pending checkpoint.
            worker.execute(() -> {
                coordinator.listener().close();
                whenStopped.run();
            });
        });
    }

    @Override
    public void forget(RaftGroupId group) throws IOException {
        stores.apply(group).delete();
    }

    public @Nullable C find(RaftGroupId group) {
        return byGroup.get(group);
    }

    /** Returns the local replica of this partition of the internal topic, or null. */
    public @Nullable C find(int partition) {
        for (C coordinator : byGroup.values()) {
            if (coordinator.partition() == partition) {
                return coordinator;
            }
        }
        return null;
    }

    public List<C> all() {
        return List.copyOf(byGroup.values());
    }

    /** Returns the highest use of a resource by any replica. That replica is the first to reject requests. */
    protected final long fullest(ToLongFunction<C> use) {
        return byGroup.values().stream().mapToLong(use).max().orElse(0);
    }

    /** Returns the holder that is nearest to its share in any replica, scaled to all partitions like the limit. */
    protected final Holding largest(Function<C, Holding> holding, int partitions) {
        Holding largest = byGroup.values().stream().map(holding).reduce(Holding.NONE, Holding::orLarger);
        return new Holding(largest.holder(), largest.used() * partitions, largest.isNearShare());
    }
}
