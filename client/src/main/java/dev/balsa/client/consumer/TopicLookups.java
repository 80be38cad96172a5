package dev.balsa.client.consumer;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.PartitionInfo;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.BrokerNodes;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Describes topics afresh, which the metadata cache cannot do: it does not list topics or forget deleted ones.
 * Confined to the application thread.
 */
final class TopicLookups implements ConsumerEventLoop.Task {
    /** Delay before another broker is asked, in case the first is frozen. */
    private static final long HEDGE_MS = 500;

    /** One request, retried until it has a response or is cancelled. */
    static final class Lookup {
        private final GetMetadataRequest request;
        private final Set<String> inFlight = new HashSet<>();
        private int failures;
        private long notBeforeMs;
        private @Nullable GetMetadataResponse response;
        private @Nullable BrokerFailure lastFailure;

        private void throwIfRejected() {
            if (lastFailure != null && lastFailure.isAuthentication()) {
                throw lastFailure.toException(true);
            }
        }

        private Lookup(List<String> topics) {
            this.request = GetMetadataRequest.newBuilder().addAllTopics(topics).build();
        }

        /** Returns null until a broker has responded. */
        @Nullable
        GetMetadataResponse response() {
            if (response == null) {
                throwIfRejected();
            }
            return response;
        }
    }

    private final ConsumerContext context;
    private final UnaryCalls calls;
    private final ConsumerEventLoop loop;
    private final List<Lookup> pending = new ArrayList<>();
    private int rotation;

    TopicLookups(ConsumerContext context, UnaryCalls calls, ConsumerEventLoop loop) {
        this.context = context;
        this.calls = calls;
        this.loop = loop;
    }

    /** @param topics empty for all */
    Lookup start(List<String> topics) {
        Lookup lookup = new Lookup(topics);
        pending.add(lookup);
        return lookup;
    }

    void cancel(Lookup lookup) {
        pending.remove(lookup);
    }

    /**
     * Returns the partitions of those topics that exist.
     *
     * @param topics empty for all
     * @throws ClientTimeoutException on timeout
     */
    Map<String, List<PartitionInfo>> describe(List<String> topics, Duration timeout) {
        Lookup lookup = start(topics);
        try {
            loop.await(timeout, () -> lookup.response() != null);
        } finally {
            cancel(lookup);
        }
        GetMetadataResponse response = lookup.response;
        if (response == null) {
            BrokerFailure last = lookup.lastFailure;
            throw new ClientTimeoutException(
                    "no broker described the topics within " + Timeouts.toMillis(timeout) + " ms"
                            + (last == null ? "" : "; last failure: " + last.reasonName() + ", " + last.message()),
                    true);
        }
        if (response.getTopicErrorsCount() > 0) {
            throw BrokerFailure.of(
                            response.getTopicErrorsMap().values().iterator().next())
                    .toException(true);
        }
        BrokerNodes nodes = new BrokerNodes(response);
        Map<String, List<PartitionInfo>> described = new TreeMap<>();
        response.getTopicsList()
                .forEach(topic -> described.put(topic.getName(), new ArrayList<>(nodes.describe(topic))));
        return described;
    }

    @Override
    public long step(long nowMs) {
        long nextMs = Long.MAX_VALUE;
        for (Lookup lookup : pending) {
            if (nowMs >= lookup.notBeforeMs) {
                send(lookup, nowMs);
            }
            nextMs = Math.min(nextMs, lookup.notBeforeMs);
        }
        return nextMs;
    }

    private void send(Lookup lookup, long nowMs) {
        lookup.notBeforeMs = nowMs + HEDGE_MS;
        List<String> brokers = new ArrayList<>(context.refresher().brokers());
        brokers.removeAll(lookup.inFlight);
        if (brokers.isEmpty()) {
            return;
        }
        String endpoint = brokers.get(Math.floorMod(rotation++, brokers.size()));
        lookup.inFlight.add(endpoint);
        calls.start(
                endpoint,
                MetadataServiceGrpc.getGetMetadataMethod(),
                lookup.request,
                context.settings().requestTimeoutMs(),
                outcome -> onComplete(lookup, endpoint, outcome));
    }

    private void onComplete(Lookup lookup, String endpoint, Outcome<GetMetadataResponse> outcome) {
        lookup.inFlight.remove(endpoint);
        if (outcome instanceof Outcome.Success<GetMetadataResponse> response && pending.remove(lookup)) {
            context.cluster().observe(response.value().getClusterId());
            lookup.response = response.value();
        } else if (outcome instanceof Outcome.Failed<GetMetadataResponse> failed) {
            lookup.lastFailure = failed.failure();
            calls.network().tryAnotherBrokerAt(endpoint);
            lookup.notBeforeMs = context.clock().nowMs() + context.backoff().delayMs(++lookup.failures);
        }
    }
}
