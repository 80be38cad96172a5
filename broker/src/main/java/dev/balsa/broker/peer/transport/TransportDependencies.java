package dev.balsa.broker.peer.transport;

import dev.balsa.broker.peer.PeerRoutes;
import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * Dependencies shared by all peer connections. {@code random} and {@code scheduler} must be thread-safe.
 *
 * @param largeEntries limits the large entries that wait to be sent
 * @param largeReceipts limits those that are being received
 * @param payloads one for the thread of the control connections, and then one for each event loop
 */
record TransportDependencies(
        PeerIdentity self,
        PeerAdmission admission,
        TransportSettings settings,
        MonotonicClock clock,
        RandomGenerator random,
        LeadershipTable leaderships,
        RaftChannels channels,
        PeerRoutes routes,
        BooleanSupplier isPaused,
        TransportCounters counters,
        QueuedLargeEntries largeEntries,
        Semaphore largeReceipts,
        List<SharedPayloads> payloads,
        ScheduledExecutorService scheduler) {
    /** @param loop an event loop, or {@link RaftChannels#CONTROL} */
    SharedPayloads payloadsOf(int loop) {
        return payloads.get(loop - RaftChannels.CONTROL);
    }

    FrameDecoder newDecoder(boolean hasPreface) {
        return new FrameDecoder(self.replica(), settings.messageMaxBytes(), largeReceipts, hasPreface);
    }

    /** Has no effect once the transport is closed. */
    void schedule(long nanos, Runnable task) {
        try {
            var _ = scheduler.schedule(task, nanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            System.getLogger(TransportDependencies.class.getName())
                    .log(System.Logger.Level.DEBUG, "Not reconnecting because the transport is closed");
        }
    }
}
