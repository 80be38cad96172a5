package dev.balsa.bench.leaderkills;

import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Writes continuously to one partition and records the acknowledgement times. */
final class PartitionProbe implements AutoCloseable {
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final byte[] VALUE = new byte[100];

    private final ClusterUnderTest cluster;
    private final int partition;
    private final Thread thread;
    private volatile boolean stopping;
    private long[] acknowledgedNanos = new long[1024];
    private int count;
    private boolean hasFailed;

    PartitionProbe(int partition, ClusterUnderTest cluster) {
        this.partition = partition;
        this.cluster = cluster;
        this.thread = Thread.ofPlatform().name("probe-" + partition).daemon().start(this::run);
    }

    private void run() {
        while (!stopping) {
            try {
                cluster.send(partition, VALUE);
                onAcknowledged(System.nanoTime());
                LockSupport.parkNanos(PAUSE_NANOS);
            } catch (IOException e) {
                onFailure(e);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private synchronized void onAcknowledged(long nowNanos) {
        if (count == acknowledgedNanos.length) {
            acknowledgedNanos = Arrays.copyOf(acknowledgedNanos, 2 * count);
        }
        acknowledgedNanos[count++] = nowNanos;
    }

    private synchronized void onFailure(IOException e) {
        if (!hasFailed) {
            hasFailed = true;
            System.err.println(thread.getName() + ": " + e.getMessage());
        }
    }

    /** Forgets all but the last acknowledgement. */
    synchronized void reset() {
        if (count > 0) {
            acknowledgedNanos[0] = acknowledgedNanos[count - 1];
            count = 1;
        }
    }

    synchronized @Nullable Long lastNanos() {
        return count == 0 ? null : acknowledgedNanos[count - 1];
    }

    /** The longest time between two acknowledgements since {@link #reset}. */
    synchronized double longestGapMs() {
        long longestNanos = 0;
        for (int i = 1; i < count; i++) {
            longestNanos = Math.max(longestNanos, acknowledgedNanos[i] - acknowledgedNanos[i - 1]);
        }
        return longestNanos / 1e6;
    }

    @Override
    public void close() {
        stopping = true;
        thread.interrupt();
    }
}
