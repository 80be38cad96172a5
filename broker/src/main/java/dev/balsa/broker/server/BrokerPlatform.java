package dev.balsa.broker.server;

import dev.balsa.broker.api.intercept.RequestInterceptor;
import dev.balsa.broker.coverage.RareBranches;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import dev.balsa.raft.runtime.PeerListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Provides a broker's threads, stores, event loops and network at startup. The simulator substitutes implementations
 * that all run on one thread.
 */
public interface BrokerPlatform {
    /** Creates a single-threaded scheduler, which the caller must shut down. */
    ScheduledExecutorService timer(String name);

    /**
     * Creates a pool that starts threads on demand, which the caller must shut down.
     *
     * @param queueCapacity tasks beyond it are rejected; 0 for an unbounded queue, if the caller limits its submissions
     */
    ExecutorService workers(String name, int threads, int queueCapacity);

    /** Runs the task on a dedicated thread, so it may block or close the broker. */
    void runDetached(String name, Runnable task);

    /** Recovers the logs. The caller holds the locks of the directories. */
    LogDirectories logs(FileIo files, List<Path> directories, LogStoreSettings settings) throws IOException;

    /** Opens the store for derived state. */
    StateStore state(FileIo files, Path directory, HeapBudget heap) throws IOException;

    /**
     * @param channels from this platform's network; the event loops run on its threads, so close it after the host
     */
    MultiRaftHost host(HostSettings settings, HostDependencies dependencies, RaftChannels channels);

    /** Returns the receiver of the peers' Raft messages, which passes them to the host. */
    default PeerListener peerListener(MultiRaftHost host) {
        return host;
    }

    BrokerNetwork network(BrokerSecurity security);

    /** Replaces the store that {@code object.store.url} names. */
    default Optional<ObjectStore> objectStore() {
        return Optional.empty();
    }

    /** Opens another store to read backups from. Called only if the platform supplies the {@link #objectStore}. */
    default ObjectStore sourceStore(String url) throws IOException {
        throw new ObjectStoreException(ObjectStoreException.Kind.MISCONFIGURED, "there is no object store " + url);
    }

    /** The number of cores, to which thread pools are scaled. */
    default int cores() {
        return Runtime.getRuntime().availableProcessors();
    }

    /** The maximum heap size, to which memory budgets are scaled. */
    long heapBytes();

    /** Replaces the maximums of rows of the heap budget, in bytes, so that a test can fill one of them quickly. */
    default Map<HeapUse, Long> heapMaximums() {
        return Map.of();
    }

    /** The maximum size of all direct buffers. */
    long directMemoryBytes();

    /** Sees and disturbs client requests if fault injection is enabled. */
    default Optional<RequestInterceptor> interceptor() {
        return Optional.empty();
    }

    /** Learns which rare branches run. */
    default RareBranches branches() {
        return RareBranches.NONE;
    }

    /** Ends the broker at once, with the exit code of SIGKILL if it has a process of its own. */
    default void halt() {
        Runtime.getRuntime().halt(128 + 9);
    }

    /** The feature levels of the installed version. The simulator replaces them to rehearse a rolling upgrade. */
    default FeatureRange featureLevels() {
        return FeatureRange.SUPPORTED;
    }
}
