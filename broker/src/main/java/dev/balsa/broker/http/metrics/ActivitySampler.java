package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.admin.ActivityHistory;
import dev.balsa.broker.api.admin.ActivitySample;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.LogDirectory;
import dev.balsa.log.SyncTimes;
import dev.balsa.raft.runtime.MonotonicClock;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Feeds the {@link ActivityHistory}. On an idle broker it reads only counters. Call it from one thread. */
public final class ActivitySampler {
    private static final Logger LOG = LoggerFactory.getLogger(ActivitySampler.class);
    /** Limits the counting of consumer lag to 1 % of a core. */
    private static final int PAUSE_PER_COUNT_TIME = 100;
    /** A count can also be slow because the process was suspended. */
    private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final ActivityHistory history;
    private final RequestMetrics requests;
    private final StorageMetrics storage;
    private final GroupMetrics groups;
    private final LogDirectories logs;
    private final MultiRaftHost host;
    private final MonotonicClock clock;
    private Map<String, Long> groupLag = Map.of();
    private long lastChanges;
    private int countsDue;
    private long nextCountNanos;

    public ActivitySampler(
            ActivityHistory history,
            RequestMetrics requests,
            StorageMetrics storage,
            GroupMetrics groups,
            LogDirectories logs,
            MultiRaftHost host,
            MonotonicClock clock) {
        this.history = history;
        this.requests = requests;
        this.storage = storage;
        this.groups = groups;
        this.logs = logs;
        this.host = host;
        this.clock = clock;
        nextCountNanos = clock.nanos();
    }

    /** Never throws, which would end a periodic task. */
    public void sample() {
        try {
            long fsyncs = 0;
            long fsyncNanos = 0;
            long changes = host.replicaStatsVersion();
            for (LogDirectory store : logs.directories()) {
                SyncTimes times = store.syncTimes();
                fsyncs += times.counts().stream().mapToLong(Long::longValue).sum();
                fsyncNanos += times.totalNanos();
                changes += store.stats().bodyBytes();
            }
            refreshGroupLag(changes);
            history.record(new ActivitySample(
                    requests.counters(),
                    groupLag,
                    host.replicaLag(),
                    fsyncs,
                    fsyncNanos,
                    storage.leastAvailableBytes()));
        } catch (RuntimeException e) {
            LOG.warn("Failed to sample the broker's activity", e);
        }
    }

    /** The lag in local replicas changes only after a journal write or an election. */
    private void refreshGroupLag(long changes) {
        boolean isWatched = history.isWatched();
        if (changes != lastChanges || isWatched) {
            lastChanges = changes;
            // The second count sees what was written, but not yet committed, at the first.
            countsDue = 2;
        }
        long startNanos = clock.nanos();
        if (countsDue > 0 && startNanos - nextCountNanos >= 0) {
            countsDue--;
            groupLag = groups.largestLags(isWatched);
            nextCountNanos =
                    startNanos + Math.min(MAX_PAUSE_NANOS, PAUSE_PER_COUNT_TIME * (clock.nanos() - startNanos));
        }
    }
}
