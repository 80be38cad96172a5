package dev.balsa.broker.server;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.objectstore.ObjectStorage;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * The settings, storage and platform services that all components of a broker share.
 *
 * @param resources collects everything the components open, to be closed in reverse order
 */
record BrokerContext(
        BrokerSettings settings,
        FaultInjection faults,
        BrokerStorage storage,
        MajorityClock clusterClock,
        BrokerThreads threads,
        BrokerNetwork network,
        ObjectStorage objects,
        Monitors monitors,
        FatalErrors fatal,
        ResourceStack resources) {
    BrokerDependencies dependencies() {
        return faults.dependencies();
    }

    HeapBudget heap() {
        return storage.heap();
    }

    MonotonicClock clock() {
        return dependencies().clock();
    }

    RareBranches branches() {
        return dependencies().platform().branches();
    }

    /** The cluster's most likely time, for timestamps that clients and operators see. */
    InstantSource wallClock() {
        return () -> Instant.ofEpochMilli(clusterClock.now().estimateMs());
    }

    /** The time from which the age of new data counts. */
    InstantSource stampClock() {
        return () -> Instant.ofEpochMilli(clusterClock.now().stampMs());
    }

    BrokerIdentity identity() {
        return new BrokerIdentity(storage.identity().clusterId(), brokerId());
    }

    int brokerId() {
        return storage.identity().brokerId();
    }

    List<Integer> initialControllerIds() {
        return storage.controllers().stream().map(ControllerVoter::brokerId).toList();
    }
}
