package dev.balsa.chaos.cluster;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Waits for a cluster of real brokers to become healthy. */
public final class ClusterHealth {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int MAX_NAMED = 20;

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

    /** Asks for the cluster's health once, and describes it or the failure of the request. */
    public static List<String> findings(BalsaAdmin admin) {
        try {
            return findings(admin.describeCluster());
        } catch (BalsaException e) {
            return List.of("no response: " + e.getMessage());
        }
    }

    /** Describes the partitions without a leader, the problems and the warnings. */
    public static List<String> findings(ClusterDescription cluster) {
        List<String> findings = new ArrayList<>();
        List<TopicPartition> leaderless = cluster.leaderless();
        if (!leaderless.isEmpty()) {
            findings.add("partitions without a leader: "
                    + leaderless.stream().limit(MAX_NAMED).map(String::valueOf).collect(Collectors.joining(", "))
                    + (leaderless.size() > MAX_NAMED ? " and " + (leaderless.size() - MAX_NAMED) + " more" : ""));
        }
        if (cluster.isHealthy()) {
            findings.add(cluster.brokers().size() + " brokers report no problem");
        }
        findings.addAll(describe(cluster.problems()));
        describe(cluster.warnings()).forEach(warning -> findings.add("warning " + warning));
        return findings;
    }

    public static List<String> describe(List<ClusterDescription.Problem> problems) {
        return problems.stream()
                .map(problem -> problem.kind() + ": " + problem.message())
                .toList();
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
                last = String.join("; ", findings(now));
            } catch (BalsaException e) {
                last = String.valueOf(e.getMessage());
            }
            precondition.check();
            LockSupport.parkNanos(POLL_NANOS);
        }
        throw new IOException("The cluster did not become healthy within " + timeout.toMillis() + " ms: " + last);
    }
}
