package dev.balsa.chaos.cluster;

import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Waits for a cluster of real brokers to become healthy. */
public final class ClusterHealth {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private ClusterHealth() {}

    /** Holds once this many brokers are alive, and every partition has a leader and is fully replicated. */
    public static Predicate<ClusterDescription> isComplete(int brokers) {
        return now -> now.brokers().size() == brokers && now.isHealthy();
    }

    /** @throws IOException on a timeout, with the last observed state */
    public static void await(BalsaAdmin admin, Duration timeout, Predicate<ClusterDescription> isHealthy)
            throws IOException {
        await(admin, timeout, isHealthy, () -> {});
    }

    /** Throws if the cluster cannot become healthy. */
    public interface Precondition {
        void check() throws IOException;
    }

    /** Also checks a precondition after each failed attempt. */
    public static void await(
            BalsaAdmin admin, Duration timeout, Predicate<ClusterDescription> isHealthy, Precondition precondition)
            throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        String last = "no response";
        while (System.nanoTime() - deadlineNanos < 0) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("Interrupted while waiting for a healthy cluster");
            }
            try {
                ClusterDescription now = admin.describeCluster();
                if (isHealthy.test(now)) {
                    return;
                }
                last = now.toString();
            } catch (BalsaException e) {
                last = String.valueOf(e.getMessage());
            }
            precondition.check();
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new IOException("The cluster did not become healthy within " + timeout.toMillis() + " ms: " + last);
    }
}
