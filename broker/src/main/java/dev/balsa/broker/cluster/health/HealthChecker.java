package dev.balsa.broker.cluster.health;

import dev.balsa.broker.error.ErrorReason;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Runs health checks, on any broker and without the controller. Thread-safe; never blocks. Results complete within three seconds, and
 * fail with {@link ErrorReason#THROTTLED} if too many checks are in flight.
 */
public final class HealthChecker {
    private static final Duration TIMEOUT = BrokerInspector.TIMEOUT.plusMillis(700);
    private static final long POLL_INTERVAL_MS = 20;
    private static final int MAX_CHECKS_IN_FLIGHT = 16;

    private final BrokerInspector inspector;
    private final HealthPeers peers;
    private final MetadataSource metadata;
    private final Supplier<List<ReplicaId>> controllers;
    private final ScheduledExecutorService scheduler;
    private final MonotonicClock clock;
    private final Semaphore permits = new Semaphore(MAX_CHECKS_IN_FLIGHT);

    /** @param controllers supplies the intended voters of the metadata log */
    public HealthChecker(
            BrokerInspector inspector,
            HealthPeers peers,
            MetadataSource metadata,
            Supplier<List<ReplicaId>> controllers,
            ScheduledExecutorService scheduler,
            MonotonicClock clock) {
        this.inspector = inspector;
        this.peers = peers;
        this.metadata = metadata;
        this.controllers = controllers;
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /** Checks all brokers, all partitions and the controller quorum. */
    public CompletableFuture<ClusterHealth> checkCluster() {
        return collect("").thenApply(ClusterEvidence::verdict);
    }

    /** Checks the partitions of one topic; fails with {@link ErrorReason#UNKNOWN_TOPIC} if it does not exist. */
    public CompletableFuture<List<PartitionHealth>> checkTopic(String topic) {
        return collect(topic).thenCompose(evidence -> {
            List<PartitionHealth> partitions = evidence.topic(topic);
            if (!partitions.isEmpty()) {
                return CompletableFuture.completedFuture(partitions);
            }
            return evidence.isImageStale()
                    ? failed(ErrorReason.NO_LEADER, "this broker is behind the metadata log; retry on another one")
                    : failed(ErrorReason.UNKNOWN_TOPIC, "topic " + TopicName.quoted(topic) + " does not exist");
        });
    }

    private CompletableFuture<ClusterEvidence> collect(String topic) {
        if (!permits.tryAcquire()) {
            return failed(ErrorReason.THROTTLED, "too many health checks are in flight; retry shortly");
        }
        return CompletableFuture.supplyAsync(() -> requestReports(topic), scheduler)
                .thenCompose(requests -> await(requests, clock.nanos() + TIMEOUT.toNanos()))
                .whenComplete((_, _) -> permits.release());
    }

    private Map<Integer, CompletableFuture<BrokerReport>> requestReports(String topic) {
        Map<Integer, CompletableFuture<BrokerReport>> requests = new TreeMap<>();
        peers.ids().forEach(id -> requests.put(id, peers.report(id, topic, TIMEOUT)));
        requests.put(inspector.brokerId(), inspector.inspect(topic));
        return requests;
    }

    private CompletableFuture<ClusterEvidence> await(
            Map<Integer, CompletableFuture<BrokerReport>> requests, long deadlineNanos) {
        boolean allDone = requests.values().stream().allMatch(Future::isDone);
        ClusterEvidence evidence = evidence(requests);
        if ((allDone && !evidence.isImageStale()) || clock.nanos() - deadlineNanos >= 0) {
            return CompletableFuture.completedFuture(evidence);
        }
        CompletableFuture<Void> due = new CompletableFuture<>();
        var _ = scheduler.schedule(
                () -> {
                    due.complete(null);
                },
                POLL_INTERVAL_MS,
                TimeUnit.MILLISECONDS);
        return due.thenCompose(_ -> await(requests, deadlineNanos));
    }

    private ClusterEvidence evidence(Map<Integer, CompletableFuture<BrokerReport>> requests) {
        SortedMap<Integer, BrokerReport> reports = new TreeMap<>();
        Map<Integer, String> failures = new TreeMap<>();
        requests.forEach((id, request) -> {
            String address = peers.address(id);
            switch (request.state()) {
                case RUNNING, CANCELLED -> failures.put(id, address + ": timed out");
                case FAILED ->
                    failures.put(id, address + ": " + request.exceptionNow().getMessage());
                case SUCCESS -> {
                    int responder = request.resultNow().self().brokerId();
                    if (responder == id) {
                        reports.put(id, request.resultNow());
                    } else {
                        failures.put(id, address + " belongs to broker " + responder);
                    }
                }
            }
        });
        return new ClusterEvidence(inspector.brokerId(), metadata.image(), controllers.get(), reports, failures);
    }

    private static <T> CompletableFuture<T> failed(ErrorReason reason, String message) {
        return CompletableFuture.failedFuture(Failure.of(reason, message).toException());
    }
}
