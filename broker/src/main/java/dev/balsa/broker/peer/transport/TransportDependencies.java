package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.LeadershipTable;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Dependencies shared by all peer connections. {@code random} and {@code scheduler} must be thread-safe. */
record TransportDependencies(
        PeerIdentity self,
        PeerAdmission admission,
        TransportSettings settings,
        MonotonicClock clock,
        RandomGenerator random,
        LeadershipTable leaderships,
        RaftChannels channels,
        TransportCounters counters,
        QueuedLargeEntries largeEntries,
        ScheduledExecutorService scheduler) {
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
