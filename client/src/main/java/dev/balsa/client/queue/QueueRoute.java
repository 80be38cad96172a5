package dev.balsa.client.queue;

import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Chooses the broker for a queue's requests. Any broker serves them, but a leader of the topic has less to forward.
 * Thread-safe.
 */
final class QueueRoute {
    private static final long REFRESH_MS = 5_000;
    private static final long REFRESH_WITHOUT_LEADER_MS = 1_000;
    private static final long AVOID_MS = 30_000;

    private final ClientNetwork network;
    private final UnaryCalls calls;
    private final ClientClock clock;
    private final GetMetadataRequest request;
    private final Map<String, Long> avoidedUntilMs = new HashMap<>();
    /** The highest known term of each partition's leader. */
    private final Map<Integer, Long> terms = new HashMap<>();

    private final Random random = new Random();
    private String current;
    private long refreshAtMs;
    private long lookUpAtMs;
    private int lookups;
    private String topicId = "";
    private int elections;

    QueueRoute(BrokerChannels channels, String topic, ClientClock clock) {
        this.network = channels.network();
        this.calls = new UnaryCalls(channels, Runnable::run);
        this.clock = clock;
        this.request = GetMetadataRequest.newBuilder().addTopics(topic).build();
        this.current = network.brokers().get(0);
    }

    /** Also refreshes old metadata in the background. */
    String endpoint() {
        String endpoint;
        synchronized (this) {
            endpoint = current;
            long nowMs = clock.nowMs();
            if (nowMs < refreshAtMs) {
                return endpoint;
            }
            refreshAtMs = nowMs + REFRESH_MS;
        }
        describe(endpoint, metadata -> {
            network.onDiscovered(metadata.getBrokersList().stream()
                    .map(BrokerMetadata::getEndpoint)
                    .toList());
            List<String> leaders = leaders(metadata);
            preferLeader(leaders);
            if (leaders.contains("")) {
                compare(endpoint, Collections.frequency(leaders, ""));
            }
        });
        return endpoint;
    }

    /** Counts the leaders that were seen to replace one of a lower term. */
    synchronized int elections() {
        return elections;
    }

    /** Asks another broker for the leaders, since this one may hold a call for a former leader. */
    void onOverdue(String endpoint) {
        List<String> others = others(endpoint);
        String other;
        synchronized (this) {
            if (clock.nowMs() < lookUpAtMs) {
                return;
            }
            lookUpAtMs = clock.nowMs() + Connection.OVERDUE_MS;
            other = others.isEmpty() ? endpoint : others.get(Math.floorMod(lookups++, others.size()));
        }
        describe(other, metadata -> {});
    }

    void avoid(String endpoint) {
        List<String> others = others(endpoint);
        replace(endpoint, others.isEmpty() ? endpoint : others.get(0));
    }

    private synchronized void replace(String endpoint, String successor) {
        avoidedUntilMs.put(endpoint, clock.nowMs() + AVOID_MS);
        if (endpoint.equals(current)) {
            current = successor;
            refreshAtMs = 0;
        }
    }

    /** Returns the other reachable brokers, beginning with the one after this. */
    private List<String> others(String endpoint) {
        List<String> others = new ArrayList<>(network.brokers());
        Collections.rotate(others, -others.indexOf(endpoint) - 1);
        others.removeIf(other -> other.equals(endpoint) || network.isUnreachable(other));
        return others;
    }

    /** A broker skips the partitions whose leader it does not know, without an error. */
    private void compare(String endpoint, int leaderless) {
        network.tryAnotherBrokerAt(endpoint);
        List<String> others = others(endpoint);
        if (others.isEmpty()) {
            return;
        }
        String other;
        synchronized (this) {
            refreshAtMs = Math.min(refreshAtMs, clock.nowMs() + REFRESH_WITHOUT_LEADER_MS);
            other = others.get(Math.floorMod(lookups++, others.size()));
        }
        describe(other, metadata -> {
            if (metadata.getTopicsCount() > 0 && Collections.frequency(leaders(metadata), "") < leaderless) {
                replace(endpoint, other);
            }
        });
    }

    /** Ignores failures, which the queue's own requests report. */
    private void describe(String endpoint, Consumer<GetMetadataResponse> receiver) {
        calls.start(endpoint, MetadataServiceGrpc.getGetMetadataMethod(), request, REFRESH_MS, outcome -> {
            if (outcome instanceof UnaryCalls.Outcome.Success<GetMetadataResponse> response) {
                response.value().getTopicsList().forEach(this::countElections);
                receiver.accept(response.value());
            }
        });
    }

    private synchronized void countElections(TopicMetadata topic) {
        if (topic.getPartitionsCount() > 0 && !topic.getTopicId().equals(topicId)) {
            topicId = topic.getTopicId();
            terms.clear();
        }
        for (PartitionMetadata partition : topic.getPartitionsList()) {
            if (partition.hasLeader()) {
                long term = partition.getLeader().getLeaderEpoch();
                if (term > terms.getOrDefault(partition.getPartition(), term)) {
                    elections++;
                }
                terms.merge(partition.getPartition(), term, Math::max);
            }
        }
    }

    /** Returns the address of each partition's leader, which is empty if there is none. */
    private static List<String> leaders(GetMetadataResponse metadata) {
        return metadata.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .map(partition -> Leader.endpointOf(partition.getLeader()))
                .toList();
    }

    private synchronized void preferLeader(List<String> leaders) {
        avoidedUntilMs.values().removeIf(untilMs -> untilMs <= clock.nowMs());
        List<String> usable = leaders.stream()
                .filter(network.brokers()::contains)
                .filter(leader -> !avoidedUntilMs.containsKey(leader) && !network.isUnreachable(leader))
                .toList();
        if (!usable.isEmpty() && !usable.contains(current)) {
            current = usable.get(random.nextInt(usable.size()));
        }
    }
}
