package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.lab.BrokerHost;
import dev.balsa.chaos.lab.LabCluster;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription.Problem;
import dev.balsa.client.admin.ReplicaDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Polls cluster health in the background and records each verdict, together with the state of the processes and of each
 * replica as its own broker lists it. Thread-safe.
 */
final class HealthMonitor implements AutoCloseable {
    private static final int REPLICAS = 3;
    private static final long INTERVAL_MS = 500;
    private static final long REQUEST_TIMEOUT_MS = 5_000;
    private static final long WAIT_TIMEOUT_MS = LabCluster.START_TIMEOUT.toMillis();

    private final LabCluster cluster;
    private final HistoryWriter history;
    private final String topic;
    private final BalsaAdmin admin;
    private final ScheduledExecutorService poller = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().name("health-monitor").daemon().factory());
    private final Future<?> polling;

    /** @param topic the workload's topic, which has three replicas if there are enough brokers */
    HealthMonitor(LabCluster cluster, HistoryWriter history, String topic) {
        this.cluster = cluster;
        this.history = history;
        this.topic = topic;
        this.admin = cluster.admin(REQUEST_TIMEOUT_MS);
        this.polling = poller.scheduleWithFixedDelay(this::check, 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
    }

    /**
     * Blocks until a health check succeeds.
     *
     * @param clearsQuarantine whether to resolve a reported divergence by removing that broker's quarantined data
     * @throws IOException on a timeout, with the remaining problems, or if a broker has failed
     */
    void awaitHealthy(boolean clearsQuarantine) throws IOException, InterruptedException {
        awaitHealthy(clearsQuarantine, () -> false);
    }

    /** Also returns once {@code isCancelled} holds. */
    void awaitHealthy(boolean clearsQuarantine, BooleanSupplier isCancelled) throws IOException, InterruptedException {
        try (var _ = cluster.beginHealthWait()) {
            poll(clearsQuarantine, isCancelled);
        }
    }

    private void poll(boolean clearsQuarantine, BooleanSupplier isCancelled) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_TIMEOUT_MS);
        for (List<Problem> problems = check(); !problems.isEmpty() && !isCancelled.getAsBoolean(); problems = check()) {
            cluster.checkBrokers();
            if (System.nanoTime() - deadlineNanos > 0) {
                throw new IOException("The cluster did not become healthy within " + WAIT_TIMEOUT_MS + " ms: "
                        + String.join("; ", ClusterHealth.describe(problems)));
            }
            for (Problem problem : problems) {
                if (clearsQuarantine && isDivergence(problem)) {
                    cluster.host(problem.broker()).disk().delete("quarantine");
                }
            }
            PlanTime.elapse(INTERVAL_MS);
        }
    }

    private List<Problem> check() {
        List<Integer> disruptions = disruptions();
        List<ReplicaDescription> before = listReplicas().orElse(List.of());
        List<Problem> problems;
        try {
            problems = admin.describeCluster().problems();
        } catch (BalsaException e) {
            return List.of(new Problem("NO_RESPONSE", -1, String.valueOf(e.getMessage())));
        }
        List<String> atRisk = problems.isEmpty() && cluster.hosts().size() >= REPLICAS
                ? listReplicas().map(after -> atRisk(before, after)).orElse(List.of())
                : List.of();
        // A process that stopped meanwhile may have done so after the verdict.
        boolean isComparable = disruptions.equals(disruptions());
        history.event(new HistoryEvent.HealthChecked(
                problems.isEmpty(),
                problems.stream().anyMatch(HealthMonitor::isDivergence),
                isComparable ? atRisk : List.of()));
        return problems;
    }

    private static boolean isDivergence(Problem problem) {
        return problem.kind().equals("DIVERGED");
    }

    private List<Integer> disruptions() {
        return cluster.hosts().stream().map(BrokerHost::disruptions).toList();
    }

    /** Returns the replicas of all running brokers, or nothing if one of them does not respond. */
    private Optional<List<ReplicaDescription>> listReplicas() {
        try {
            return Optional.of(cluster.hosts().stream()
                    .filter(BrokerHost::isRunning)
                    .flatMap(host -> admin.listReplicas(cluster.endpoint(host.id()), topic).stream())
                    .toList());
        } catch (BalsaException unreachable) {
            return Optional.empty();
        }
    }

    /**
     * Describes the partitions of which fewer than three replicas have, after a check, what was committed before it.
     */
    private static List<String> atRisk(List<ReplicaDescription> before, List<ReplicaDescription> after) {
        List<String> atRisk = new ArrayList<>();
        before.stream()
                .collect(Collectors.toMap(ReplicaDescription::partition, ReplicaDescription::commitIndex, Math::max))
                .forEach((partition, commitIndex) -> {
                    long usable = after.stream()
                            .filter(replica -> replica.partition().equals(partition)
                                    && !replica.role().equals("HALTED")
                                    && replica.durableIndex() >= commitIndex)
                            .count();
                    if (usable < REPLICAS) {
                        atRisk.add("only " + usable + " replicas of " + partition + " are running and have index "
                                + commitIndex);
                    }
                });
        return atRisk;
    }

    @Override
    public void close() throws IOException {
        poller.close();
        admin.close();
        if (polling.state() == Future.State.FAILED) {
            throw new IOException("The health monitor failed", polling.exceptionNow());
        }
    }
}
