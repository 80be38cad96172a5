package dev.balsa.broker.cluster.health;

import dev.balsa.broker.cluster.health.PartitionHealth.Availability;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Runs health checks, on any broker and without the controller. Thread-safe; never blocks. A check repeats its round of
 * reports while a Raft group is electing a leader. Results complete within three seconds, or ten if an election does
 * not end, and fail with {@link ErrorReason#THROTTLED} if too many checks are in flight.
 */
public final class HealthChecker {
    private static final Duration TIMEOUT = BrokerInspector.TIMEOUT.plusMillis(700);
    private static final long POLL_INTERVAL_MS = 20;
    private static final long ROUND_INTERVAL_MS = 150;
    private static final Duration MAX_ELECTION_WAIT = Duration.ofSeconds(7);
    private static final int MAX_CHECKS_IN_FLIGHT = 16;
    /** The reports about one partition, and the evidence made of them. */
    private static final int PARTITION_BYTES = 1 << 10;

    private final BrokerInspector inspector;
    private final HealthPeers peers;
    private final MetadataSource metadata;
    private final Supplier<List<ReplicaId>> controllers;
    private final long electionWaitNanos;
    private final ScheduledExecutorService scheduler;
    private final MonotonicClock clock;
    private final HeapAccount heap;
    private final Semaphore permits = new Semaphore(MAX_CHECKS_IN_FLIGHT);

    /**
     * Creates a checker.
     *
     * @param controllers supplies the intended voters of the metadata log
     * @param electionTimeout the minimum; an election starts after one to two times this timeout
     */
    public HealthChecker(
            BrokerInspector inspector,
            HealthPeers peers,
            MetadataSource metadata,
            Supplier<List<ReplicaId>> controllers,
            Duration electionTimeout,
            ScheduledExecutorService scheduler,
            MonotonicClock clock,
            HeapAccount heap) {
        this.heap = heap;
        this.inspector = inspector;
        this.peers = peers;
        this.metadata = metadata;
        this.controllers = controllers;
        this.electionWaitNanos =
                Math.min(electionTimeout.multipliedBy(2).plusSeconds(1).toNanos(), MAX_ELECTION_WAIT.toNanos());
        this.scheduler = scheduler;
        this.clock = clock;
    }

    /** Checks all brokers, all partitions and the controller quorum. */
    public CompletableFuture<ClusterHealth> checkCluster() {
        return collect("").thenApply(evidence -> evidence.verdict(inspector.checks()));
    }

    /** Checks the partitions of one topic; fails with {@link ErrorReason#UNKNOWN_TOPIC} if it does not exist. */
    public CompletableFuture<TopicHealth> checkTopic(String topic) {
        return collect(topic).thenCompose(evidence -> {
            List<PartitionHealth> partitions = evidence.topic(topic);
            if (!partitions.isEmpty()) {
                return CompletableFuture.completedFuture(new TopicHealth(evidence.image(), partitions));
            }
            return evidence.isImageStale()
                    ? Futures.failed(
                            ErrorReason.NO_LEADER, "this broker is behind the metadata log; retry on another one")
                    : Futures.failed(ErrorReason.UNKNOWN_TOPIC, "topic " + TopicName.quoted(topic) + " does not exist");
        });
    }

    private CompletableFuture<ClusterEvidence> collect(String topic) {
        if (!permits.tryAcquire()) {
            return Futures.failed(ErrorReason.THROTTLED, "too many health checks are in flight; retry shortly");
        }
        MetadataImage image = metadata.image();
        TopicImage named = image.topic(topic);
        long bytes = (long) PARTITION_BYTES
                * (named == null
                        ? image.partitions().size()
                        : named.partitions().size());
        // One check always runs, since an operator needs it most when the heap is short.
        if (permits.availablePermits() == MAX_CHECKS_IN_FLIGHT - 1) {
            heap.add(bytes);
        } else if (!heap.tryAdd(bytes)) {
            permits.release();
            return CompletableFuture.failedFuture(Limit.LISTING_MEMORY
                    .failure(ErrorReason.THROTTLED, "too many health checks and listings are in flight")
                    .toException());
        }
        return collectUntilSettled(topic, Map.of(), clock.nanos()).whenComplete((_, _) -> {
            heap.add(-bytes);
            permits.release();
        });
    }

    /**
     * Brokers report at different moments, so a single round can miss the leader of a Raft group even in a transfer.
     */
    private CompletableFuture<ClusterEvidence> collectUntilSettled(
            String topic, Map<RaftGroupId, PartitionEvidence> earlier, long startNanos) {
        // A slow round that ends after the wait may hold reports from long before the election was due.
        boolean isLastRound = clock.nanos() - startNanos >= electionWaitNanos;
        return CompletableFuture.supplyAsync(() -> requestReports(topic), scheduler)
                .thenCompose(requests -> await(requests, earlier, clock.nanos() + TIMEOUT.toNanos()))
                .thenCompose(evidence -> {
                    Map<RaftGroupId, PartitionEvidence> groups = evidence.groups(topic);
                    if (isLastRound
                            || clock.nanos() - startNanos >= MAX_ELECTION_WAIT.toNanos()
                            || groups.values().stream()
                                    .noneMatch(group -> group.availability().isTransient())) {
                        return CompletableFuture.completedFuture(evidence);
                    }
                    groups.values().removeIf(group -> group.availability() != Availability.SERVING);
                    return delay(ROUND_INTERVAL_MS).thenCompose(_ -> collectUntilSettled(topic, groups, startNanos));
                });
    }

    private Map<Integer, CompletableFuture<BrokerReport>> requestReports(String topic) {
        Map<Integer, CompletableFuture<BrokerReport>> requests = new TreeMap<>();
        peers.ids().forEach(id -> requests.put(id, peers.report(id, topic, TIMEOUT)));
        requests.put(inspector.brokerId(), inspector.inspect(topic));
        return requests;
    }

    private CompletableFuture<ClusterEvidence> await(
            Map<Integer, CompletableFuture<BrokerReport>> requests,
            Map<RaftGroupId, PartitionEvidence> earlier,
            long deadlineNanos) {
        boolean allDone = requests.values().stream().allMatch(Future::isDone);
        ClusterEvidence evidence = evidence(requests, earlier);
        if ((allDone && !evidence.isImageStale()) || clock.nanos() - deadlineNanos >= 0) {
            return CompletableFuture.completedFuture(evidence);
        }
        return delay(POLL_INTERVAL_MS).thenCompose(_ -> await(requests, earlier, deadlineNanos));
    }

    private CompletableFuture<Void> delay(long delayMs) {
        CompletableFuture<Void> due = new CompletableFuture<>();
        try {
            var _ = scheduler.schedule(
                    () -> {
                        due.complete(null);
                    },
                    delayMs,
                    TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException _) {
            due.completeExceptionally(new FailureException(ErrorReason.NO_LEADER, "this broker is stopping"));
        }
        return due;
    }

    private ClusterEvidence evidence(
            Map<Integer, CompletableFuture<BrokerReport>> requests, Map<RaftGroupId, PartitionEvidence> earlier) {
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
        Set<Integer> connected = requests.keySet().stream()
                .filter(id -> id == inspector.brokerId() || peers.isConnected(id))
                .collect(Collectors.toSet());
        return new ClusterEvidence(
                inspector.brokerId(), metadata.image(), controllers.get(), reports, failures, connected, earlier);
    }
}
