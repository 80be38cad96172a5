package dev.balsa.broker.testing;

import dev.balsa.broker.partition.produce.WallClock;
import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.broker.replication.time.ClusterTime;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.concurrent.TimeUnit;

/** A monotonic clock and a wall clock that the test advances manually. */
public final class ManualClock implements MonotonicClock, WallClock, ClusterClock {
    private volatile long nanos = 1_000_000_000L;
    private volatile long wallMs = 1_700_000_000_000L;
    private volatile long doubtedMs;

    @Override
    public long nanos() {
        return nanos;
    }

    @Override
    public long millis() {
        return wallMs;
    }

    @Override
    public ClusterTime now() {
        return new ClusterTime(wallMs, wallMs, wallMs - doubtedMs, wallMs);
    }

    public void advanceMs(long ms) {
        nanos += TimeUnit.MILLISECONDS.toNanos(ms);
        wallMs += ms;
    }

    public void setWallMs(long ms) {
        wallMs = ms;
    }

    /** Moves the wall clock like a jump of all clocks that expiry does not follow. */
    public void jumpAheadMs(long ms) {
        wallMs += ms;
        doubtedMs += ms;
    }

    public long inMs(long ms) {
        return nanos + TimeUnit.MILLISECONDS.toNanos(ms);
    }
}
