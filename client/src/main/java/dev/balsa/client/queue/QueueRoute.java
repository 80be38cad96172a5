package dev.balsa.client.queue;

import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Chooses the broker for a queue's requests. Any broker serves them, but a leader of the topic has less to forward.
 * Thread-safe.
 */
final class QueueRoute {
    private static final long REFRESH_MS = 5_000;
    private static final long AVOID_MS = 30_000;

    private final UnaryCalls calls;
    private final List<String> bootstrap;
    private final GetMetadataRequest request;
    private final Map<String, Long> avoidedUntilMs = new HashMap<>();
    private final Random random = new Random();
    private List<String> endpoints;
    private String current;
    private long refreshAtMs;

    QueueRoute(BrokerChannels channels, List<String> bootstrap, String topic) {
        this.calls = new UnaryCalls(channels, Runnable::run);
        this.bootstrap = bootstrap;
        this.request = GetMetadataRequest.newBuilder().addTopics(topic).build();
        this.endpoints = bootstrap;
        this.current = bootstrap.get(0);
    }

    /** Also refreshes old metadata in the background. */
    String endpoint() {
        String endpoint;
        synchronized (this) {
            endpoint = current;
            long nowMs = ClientClock.SYSTEM.nowMs();
            if (nowMs < refreshAtMs) {
                return endpoint;
            }
            refreshAtMs = nowMs + REFRESH_MS;
        }
        // The caller's own request reports a failure of this broker.
        calls.start(endpoint, MetadataServiceGrpc.getGetMetadataMethod(), request, REFRESH_MS, outcome -> {
            if (outcome instanceof UnaryCalls.Outcome.Success<GetMetadataResponse> response) {
                update(response.value());
            }
        });
        return endpoint;
    }

    synchronized void avoid(String endpoint) {
        avoidedUntilMs.put(endpoint, ClientClock.SYSTEM.nowMs() + AVOID_MS);
        if (endpoint.equals(current)) {
            current = endpoints.get((endpoints.indexOf(endpoint) + 1) % endpoints.size());
            refreshAtMs = 0;
        }
    }

    private synchronized void update(GetMetadataResponse metadata) {
        Set<String> known = new LinkedHashSet<>(bootstrap);
        metadata.getBrokersList().forEach(broker -> known.add(broker.getEndpoint()));
        known.remove("");
        endpoints = List.copyOf(known);
        avoidedUntilMs.values().removeIf(untilMs -> untilMs <= ClientClock.SYSTEM.nowMs());
        List<String> leaders = metadata.getTopicsList().stream()
                .flatMap(topic -> topic.getPartitionsList().stream())
                .map(partition -> partition.getLeader().getEndpoint())
                .filter(leader -> known.contains(leader) && !avoidedUntilMs.containsKey(leader))
                .toList();
        if (!leaders.isEmpty() && !leaders.contains(current)) {
            current = leaders.get(random.nextInt(leaders.size()));
        }
    }
}
