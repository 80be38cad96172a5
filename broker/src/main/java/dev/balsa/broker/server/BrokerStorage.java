package dev.balsa.broker.server;

import dev.balsa.broker.config.BrokerKeys;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.broker.config.ProcessRole;
import dev.balsa.broker.controller.MetadataGroup;
import dev.balsa.broker.controller.StoredImage;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.DirectorySet;
import dev.balsa.log.JournalCount;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.RecoveryReport;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The open on-disk state of one broker.
 *
 * @param controllers the cluster's initial controllers
 * @param logs the logs of all data directories
 * @param loaded the metadata image as of the last flush
 */
record BrokerStorage(
        DataDirectory.Identity identity,
        List<ControllerVoter> controllers,
        LogDirectories logs,
        StateStore state,
        SnapshotFiles snapshots,
        StoredImage images,
        MetadataImage loaded,
        GroupLog metadataLog,
        HeapBudget heap) {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerStorage.class);
    private static final UUID METADATA_TOPIC_ID = new UUID(0, 0);

    ReplicaId self() {
        return new ReplicaId(identity.brokerId(), identity.incarnation());
    }

    /** Returns this broker's position among the initial controllers, or -1. */
    int controllerIndex() {
        return controllers.stream().map(ControllerVoter::replicaId).toList().indexOf(self());
    }

    /** Locks, validates and recovers the data directories. Registers every opened resource with {@code opened}. */
    static BrokerStorage open(BrokerSettings settings, BrokerDependencies dependencies, ResourceStack opened)
            throws IOException, ConfigException {
        DirectorySet directories =
                opened.add("data directories", DirectorySet.open(dependencies.files(), settings.dataDirectories()));
        DataDirectory.Identity identity = directories.identity();
        Path path = directories.paths().getFirst();
        List<ControllerVoter> controllers = controllers(path, identity);
        ReplicaId self = new ReplicaId(identity.brokerId(), identity.incarnation());
        checkIdentity(settings, path, identity, controllers, self);

        HeapBudget heap = settings.heap(
                dependencies.platform().heapBytes(), dependencies.platform().heapMaximums());
        // Loading the native library and replaying the journal are slow and independent, so they run in parallel.
        FutureTask<StateStore> opening = new FutureTask<>(
                () -> dependencies.platform().state(dependencies.files(), path.resolve("state"), heap));
        dependencies.platform().runDetached("balsa-open-state", opening);
        JournalCount journals = settings.journalCount(
                Runtime.getRuntime().availableProcessors(),
                dependencies.platform().heapBytes());
        LogStoreSettings store = settings.store(heap).withJournalCount(journals);
        LogDirectories logs;
        try {
            logs = opened.add(
                    "log store", dependencies.platform().logs(dependencies.files(), directories.paths(), store));
        } catch (IOException | RuntimeException e) {
            awaitAndClose(opening);
            throw e;
        }
        StateStore state = opened.add("state store", await(opening));
        logs.directories().forEach(directory -> logRecovery(directory, journals));
        SnapshotFiles snapshots = new SnapshotFiles(dependencies.files(), path);
        StoredImage images =
                new StoredImage(state, snapshots, self, dependencies.platform().featureLevels());
        MetadataImage loaded = images.load();

        GroupLog metadataLog = metadataLog(logs, loaded, self, controllers);
        return new BrokerStorage(identity, controllers, logs, state, snapshots, images, loaded, metadataLog, heap);
    }

    private static List<ControllerVoter> controllers(Path path, DataDirectory.Identity identity) throws IOException {
        try {
            return ControllerVoter.parseAll(identity.initialControllers());
        } catch (IllegalArgumentException e) {
            throw new IOException("data directory " + path + ": " + e.getMessage(), e);
        }
    }

    private static void checkIdentity(
            BrokerSettings settings,
            Path path,
            DataDirectory.Identity identity,
            List<ControllerVoter> controllers,
            ReplicaId self)
            throws ConfigException {
        Optional<Integer> nodeId = settings.config().get(BrokerKeys.NODE_ID);
        if (nodeId.isPresent() && nodeId.get() != identity.brokerId()) {
            throw new ConfigException("node.id is " + nodeId.get() + ", but " + path + " was formatted for broker "
                    + identity.brokerId() + "; correct node.id or log.dir");
        }
        Optional<String> clusterId = settings.config().get(BrokerKeys.CLUSTER_ID);
        if (clusterId.isPresent() && !clusterId.get().equals(identity.clusterId())) {
            throw new ConfigException("cluster.id is " + clusterId.get() + ", but " + path
                    + " was formatted for cluster " + identity.clusterId() + "; correct cluster.id or log.dir");
        }
        // Compare ids only: after a disk replacement the controller is a new replica, which votes again once caught up.
        boolean isVoter = controllers.stream().anyMatch(controller -> controller.brokerId() == self.brokerId());
        List<ProcessRole> roles = settings.config().get(BrokerKeys.PROCESS_ROLES);
        // The controllers may have changed since, in which case an updated controller.quorum.voters agrees with the
        // roles.
        boolean isUpdated = !settings.config().get(BrokerKeys.QUORUM_VOTERS).isEmpty()
                && settings.controllerAddresses().containsKey(self.brokerId()) != isVoter;
        if (!roles.isEmpty() && !isUpdated && roles.contains(ProcessRole.CONTROLLER) != isVoter) {
            throw new ConfigException(
                    "process.roles "
                            + (isVoter ? "leaves out" : "names") + " controller, but " + path + " was "
                            + (isVoter ? "" : "not ")
                            + "formatted as a controller's; correct process.roles, or update controller.quorum.voters if the controllers have changed");
        }
    }

    private static GroupLog metadataLog(
            LogDirectories logs, MetadataImage loaded, ReplicaId self, List<ControllerVoter> controllers)
            throws IOException {
        for (GroupLog log : logs.groups()) {
            if (log.descriptor().group().equals(RaftGroupId.METADATA)) {
                return log;
            }
        }
        if (loaded.version() > 0) {
            // With an empty log this controller would vote as if it had never acknowledged an entry.
            throw new IOException("the metadata log is gone from this data directory although index " + loaded.version()
                    + " of it was applied; restore the directory, or start this broker with an empty one");
        }
        GroupDescriptor descriptor = new GroupDescriptor(
                RaftGroupId.METADATA,
                MetadataGroup.TOPIC,
                METADATA_TOPIC_ID,
                0,
                self,
                Configuration.ofVoters(
                        controllers.stream().map(ControllerVoter::replicaId).toList()));
        return logs.create(List.of(descriptor)).getFirst();
    }

    private static void logRecovery(LogDirectory store, JournalCount wanted) {
        RecoveryReport report = store.recoveryReport();
        LOG.info(
                "{}: recovered {} groups, {} journal frames, {} entries replayed into segments{}",
                store.directory(),
                report.groups(),
                report.frames(),
                report.storedEntries(),
                report.tornFrame() ? "; truncated a torn write at the end of the journal" : "");
        int journals = store.journals().size();
        if (journals < wanted.journals() && !wanted.isAutomatic()) {
            LOG.warn(
                    "{} has {} journals instead of journal.count={}, since more would take over half of its free space",
                    store.directory(),
                    journals,
                    wanted.journals());
        }
        report.orphans().forEach(orphan -> LOG.warn("Moved files that belong to no partition to {}", orphan));
    }

    private static StateStore await(FutureTask<StateStore> opening) throws IOException {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return opening.get();
                } catch (InterruptedException e) {
                    // Returning now would leak a half-open database.
                    interrupted = true;
                }
            }
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException expected ? expected : new IOException(e.getCause());
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static void awaitAndClose(FutureTask<StateStore> opening) {
        try {
            await(opening).close();
        } catch (IOException e) {
            LOG.warn("The state store also failed to open or close", e);
        }
    }

    /** Returns the permanent failure of the state database or the snapshot files, or null. */
    @Nullable
    String stateFailure() {
        String failure = state.failure();
        return failure == null ? snapshots.failure() : failure;
    }
}
