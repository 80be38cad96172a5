package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.IsolationLevels;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends ListOffsets requests, retrying until they are resolved or cancelled. Confined to the application thread. */
final class OffsetLookups {
    /** Receives the offset or a non-retriable error. */
    interface Receiver {
        /** @param found has offset -1 if no record is at or after the requested timestamp */
        void onOffset(ListedOffset found);

        void onFailure(BalsaException failure);

        /** Called before a retry if the broker knows no topic with the requested name and id. */
        default void onUnknownTopic() {}
    }

    private static final class Lookup {
        private final TopicPartition partition;
        private final ListOffsetsPartition query;
        private final Receiver receiver;
        private boolean inFlight;
        private int failures;
        private long notBeforeMs;

        Lookup(TopicPartition partition, ListOffsetsPartition query, Receiver receiver) {
            this.partition = partition;
            this.query = query;
            this.receiver = receiver;
        }
    }

    private final ConsumerContext context;
    private final UnaryCalls calls;
    private final List<Lookup> pending = new ArrayList<>();
    private @Nullable BrokerFailure lastFailure;

    OffsetLookups(ConsumerContext context, UnaryCalls calls) {
        this.calls = calls;
        this.context = context;
    }

    /** @param topicId empty for whichever topic has the name */
    void start(TopicPartition partition, String topicId, OffsetQuery query, Receiver receiver) {
        pending.add(new Lookup(partition, query.toProto(partition, topicId), receiver));
    }

    /** Cancels this receiver's lookups without notifying it. */
    void cancel(Receiver receiver) {
        pending.removeIf(lookup -> lookup.receiver.equals(receiver));
    }

    /** Returns the most recent lookup failure, or null. */
    @Nullable
    BrokerFailure lastFailure() {
        return lastFailure;
    }

    /** Sends due lookups. Returns the next wakeup time. */
    long step(long nowMs) {
        long nextMs = Long.MAX_VALUE;
        Map<String, List<Lookup>> byLeader = new LinkedHashMap<>();
        for (Lookup lookup : List.copyOf(pending)) {
            Leader leader = context.metadata().leader(lookup.partition);
            if (lookup.inFlight) {
                continue;
            }
            if (lookup.notBeforeMs > nowMs) {
                nextMs = Math.min(nextMs, lookup.notBeforeMs);
            } else if (leader == null) {
                context.stalls()
                        .onStalled(lookup.partition, null, context.refresher().lastFailure(), nowMs);
                context.refresher().requestUpdate(nowMs);
                BrokerFailure denial = context.metadata().denial(lookup.partition.topic());
                if (denial != null) {
                    onFailure(lookup, denial);
                    nextMs = nowMs;
                }
            } else {
                byLeader.computeIfAbsent(leader.endpoint(), key -> new ArrayList<>())
                        .add(lookup);
            }
        }
        byLeader.forEach(
                (endpoint, lookups) -> FetchSender.split(lookups).forEach(part -> send(endpoint, part, nowMs)));
        return nextMs;
    }

    private void send(String endpoint, List<Lookup> lookups, long nowMs) {
        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder()
                .setIsolationLevel(IsolationLevels.toProto(context.settings().isolation()))
                .setNoForward(true)
                .setClusterId(context.cluster().id());
        for (Lookup lookup : lookups) {
            lookup.inFlight = true;
            request.addPartitions(lookup.query);
        }
        ClientNetwork.Route route = calls.network().route(endpoint);
        calls.start(
                route,
                FetchServiceGrpc.getListOffsetsMethod(),
                request.build(),
                context.settings().requestTimeoutMs(),
                outcome -> onResponse(route, lookups, outcome, nowMs));
    }

    private void onResponse(
            ClientNetwork.Route route, List<Lookup> lookups, Outcome<ListOffsetsResponse> outcome, long sentAtMs) {
        lookups.forEach(lookup -> lookup.inFlight = false);
        if (outcome instanceof Outcome.Failed<ListOffsetsResponse> failed) {
            context.refresher().deprioritize(route.endpoint(), sentAtMs);
            lookups.forEach(lookup -> onFailure(lookup, failed.failure()));
        } else if (outcome instanceof Outcome.Success<ListOffsetsResponse> response) {
            List<ListedOffset> offsets = response.value().getOffsetsList();
            offsets.stream()
                    .filter(ListedOffset::hasError)
                    .forEach(listed -> calls.network().onFailure(route, BrokerFailure.of(listed.getError())));
            for (int i = 0; i < lookups.size(); i++) {
                onResponse(lookups.get(i), i < offsets.size() ? offsets.get(i) : ListedOffset.getDefaultInstance());
            }
        }
    }

    private void onResponse(Lookup lookup, ListedOffset listed) {
        switch (listed.getOutcomeCase()) {
            case OFFSET -> {
                context.stalls().onProgress(lookup.partition, context.clock().nowMs());
                if (pending.remove(lookup)) {
                    lookup.receiver.onOffset(listed);
                }
            }
            case ERROR -> onFailure(lookup, BrokerFailure.of(listed.getError()));
            case OUTCOME_NOT_SET ->
                onFailure(
                        lookup,
                        BrokerFailure.ofClient(Status.Code.INTERNAL, "the broker's response contains no result"));
        }
    }

    private void onFailure(Lookup lookup, BrokerFailure failure) {
        lastFailure = failure;
        if (!pending.contains(lookup)) {
            return;
        }
        if (!failure.isRetriable()) {
            pending.remove(lookup);
            lookup.receiver.onFailure(failure.toException(true));
            return;
        }
        if (failure.reason() == Reason.REASON_UNKNOWN_TOPIC) {
            lookup.receiver.onUnknownTopic();
        }
        long nowMs = context.clock().nowMs();
        Leader leader = context.metadata().leader(lookup.partition);
        context.stalls().onStalled(lookup.partition, leader == null ? null : leader.endpoint(), failure, nowMs);
        Leader hint = failure.hint();
        boolean leaderChanged = hint != null && context.metadata().updateLeader(lookup.partition, hint);
        lookup.failures++;
        if (!leaderChanged) {
            context.refresher().requestUpdate(nowMs);
        }
        lookup.notBeforeMs = leaderChanged && lookup.failures == 1
                ? nowMs
                : nowMs + Math.max(failure.retryAfterMs(), context.backoff().delayMs(lookup.failures));
    }
}
