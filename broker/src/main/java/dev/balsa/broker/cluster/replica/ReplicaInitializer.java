package dev.balsa.broker.cluster.replica;

import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.log.PartitionLog;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;

/**
 * Fills the logs of new replicas before they start, as the restore of a backup does. {@link ReplicaLifecycle} offers it
 * every replica that is about to start. Thread-safe, unless noted.
 */
public interface ReplicaInitializer extends AutoCloseable {
    /** Starts the Raft group of a replica. Call it on the worker thread of the lifecycle. */
    interface Starter {
        void start(PartitionLog log, PartitionImage partition) throws IOException;
    }

    /** Returns whether it takes the replica, which it then starts itself. */
    boolean offer(PartitionLog log, Starter starter);

    /**
     * Gives up a replica if it has it. {@code whenIdle} runs once no write to its log is in flight. Worker thread only.
     */
    void abandon(RaftGroupId group, Runnable whenIdle);

    /** Called periodically. Must not block. */
    void poll();

    @Override
    void close();
}
