package dev.balsa.client.consumer;

import com.google.protobuf.ByteString;
import dev.balsa.client.BalsaException;
import dev.balsa.client.CorruptRecordException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.IsolationLevels;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.TopicNames;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.RecordFormat;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetches records from partition leaders. A broker may have several fetches in flight, but each partition is in at
 * most one. Confined to the application thread.
 */
final class Fetcher {
    private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);

    /**
     * Keeps a response, including overhead, under 4 MiB, which gRPC reads in a single pass. More requests give better
     * throughput than larger responses.
     */
    static final int MAX_RESPONSE_BYTES = (4 << 20) - (64 << 10);

    private static final int MAX_CALLS_PER_BROKER = 5;

    /** The brokers' limit for Fetch and ListOffsets requests. */
    private static final int MAX_REQUEST_PARTITIONS = 1_000;

    /** A response this overdue triggers a metadata refresh, since the leader may have stalled. */
    private static final long SLOW_RESPONSE_MS = 500;

    private final MethodDescriptor<FetchRequest, List<FetchedBatches>> method = FetchedMarshaller.fetch();
    private final ConsumerContext context;
    private final OffsetLookups lookups;
    private final Assignment assigned;
    private final OffsetReset reset;
    private final Set<InFlightFetch> calls = new LinkedHashSet<>();

    /** Sequence number of the latest fetch to each broker. */
    private final Map<String, Long> lastFetches = new HashMap<>();

    private long fetches;

    /** @param reset the policy for out-of-range positions */
    Fetcher(ConsumerContext context, OffsetLookups lookups, Assignment assigned, OffsetReset reset) {
        this.context = context;
        this.lookups = lookups;
        this.assigned = assigned;
        this.reset = reset;
    }

    /** Sends due lookups and fetches. Returns the next wakeup time. */
    long step(long nowMs) {
        long nextMs = Long.MAX_VALUE;
        for (AssignedPartition partition : assigned.all()) {
            if (bindTopic(partition, nowMs) && partition.isPositionDemanded()) {
                startLookup(partition);
            }
        }
        for (InFlightFetch call : List.copyOf(calls)) {
            nextMs = Math.min(nextMs, checkOverdue(call, nowMs));
        }
        Map<String, List<AssignedPartition>> byLeader = new LinkedHashMap<>();
        for (AssignedPartition partition : assigned.all()) {
            BrokerFailure denial =
                    context.metadata().denial(partition.partition().topic());
            if (denial != null) {
                context.refresher().requestUpdate(nowMs);
                partition.fail(denial.toException(true));
                continue;
            }
            if (partition.topicId().isEmpty()
                    || !partition.isFetchable(context.settings().partitionMaxBytes())) {
                continue;
            }
            Leader leader = context.metadata().leader(partition.partition());
            if (leader == null) {
                context.refresher().requestUpdate(nowMs);
            } else if (partition.mayFetchFrom(leader.epoch(), nowMs)) {
                byLeader.computeIfAbsent(leader.endpoint(), key -> new ArrayList<>())
                        .add(partition);
            } else {
                nextMs = Math.min(nextMs, partition.notBeforeMs());
            }
        }
        // A tight budget allows only one fetch. Serve the least recently used broker first, so that an idle one cannot
        // starve the rest.
        byLeader.keySet().stream()
                .sorted(Comparator.comparingLong(endpoint -> lastFetches.getOrDefault(endpoint, 0L)))
                .forEach(endpoint -> fetchAll(endpoint, byLeader.getOrDefault(endpoint, List.of()), nowMs));
        return nextMs;
    }

    /** Gives a manually assigned partition the id of its topic. Returns false while that is unknown. */
    private boolean bindTopic(AssignedPartition partition, long nowMs) {
        if (partition.topicId().isEmpty() && partition.failure() == null) {
            String topic = partition.partition().topic();
            partition.bindTopic(context.metadata().topicId(topic));
            if (partition.topicId().isEmpty()) {
                try {
                    TopicNames.check(topic);
                    context.refresher().requestUpdate(nowMs);
                } catch (InvalidTopicException e) {
                    partition.fail(e);
                }
            }
        }
        return !partition.topicId().isEmpty();
    }

    private void startLookup(AssignedPartition partition) {
        OffsetQuery query = partition.pendingQuery();
        if (query == null || partition.lookup() != null) {
            return;
        }
        OffsetLookups.Receiver receiver = new OffsetLookups.Receiver() {
            @Override
            public void onOffset(ListedOffset found) {
                if (!equals(partition.lookup())) {
                    return;
                }
                if (found.getOffset() < 0) {
                    // No record is at or after the timestamp, so start at the end.
                    partition.seek(new OffsetQuery.Latest());
                } else {
                    partition.onOffsetResolved(found.getOffset());
                }
            }

            @Override
            public void onFailure(BalsaException failure) {
                if (equals(partition.lookup())) {
                    partition.fail(failure);
                }
            }

            @Override
            public void onUnknownTopic() {
                partition.rejectTopic();
            }
        };
        partition.lookup(receiver);
        lookups.start(partition.partition(), partition.topicId(), query, receiver);
    }

    /** Refreshes metadata for an overdue fetch and detaches partitions that have a newer leader. */
    private long checkOverdue(InFlightFetch call, long nowMs) {
        if (call.overdueMs(nowMs) < SLOW_RESPONSE_MS) {
            return nowMs + SLOW_RESPONSE_MS - call.overdueMs(nowMs);
        }
        context.refresher().deprioritize(call.endpoint(), nowMs);
        context.refresher().requestUpdate(nowMs);
        for (int i = 0; i < call.size(); i++) {
            AssignedPartition partition = call.partition(i);
            Leader leader = partition == null ? null : context.metadata().leader(partition.partition());
            if (partition != null && leader != null && leader.epoch() > call.epoch(i)) {
                call.detach(partition);
                partition.call(null);
            }
        }
        if (call.isAbandoned()) {
            calls.remove(call);
        }
        return nowMs + SLOW_RESPONSE_MS;
    }

    /** Splits the items for one broker into the fewest requests that it accepts. */
    static <T> List<List<T>> split(List<T> items) {
        List<List<T>> parts = new ArrayList<>();
        for (int from = 0; from < items.size(); from += MAX_REQUEST_PARTITIONS) {
            parts.add(items.subList(from, Math.min(items.size(), from + MAX_REQUEST_PARTITIONS)));
        }
        return parts;
    }

    private void fetchAll(String endpoint, List<AssignedPartition> partitions, long nowMs) {
        for (List<AssignedPartition> part : split(partitions)) {
            if (fetch(endpoint, part, nowMs) && part.size() < partitions.size()) {
                // Partitions that found no free request slot go first next time.
                part.forEach(assigned::moveToEnd);
            }
        }
    }

    /** Returns false if the broker's request slots or the memory budget are exhausted. */
    private boolean fetch(String endpoint, List<AssignedPartition> partitions, long nowMs) {
        int inFlight = (int)
                calls.stream().filter(call -> call.endpoint().equals(endpoint)).count();
        int maxBytes = maxResponseBytes();
        if (inFlight >= MAX_CALLS_PER_BROKER || !fitsBudget(maxBytes)) {
            return false;
        }
        // Shorten each additional long poll, so that idle partitions cannot occupy every request slot.
        int maxWaitMs = context.settings().fetchMaxWaitMs() >> inFlight;
        FetchRequest.Builder request = FetchRequest.newBuilder()
                .setMaxWaitMs(maxWaitMs)
                .setMinBytes(Math.min(maxBytes, context.settings().fetchMinBytes()))
                .setMaxBytes(maxBytes)
                .setFormat(RecordFormat.RECORD_FORMAT_ENCODED)
                .setIsolationLevel(IsolationLevels.toProto(context.settings().isolation()))
                .setNoForward(true)
                .setClusterId(context.cluster().id());
        List<Integer> epochs = new ArrayList<>();
        for (AssignedPartition partition : partitions) {
            Leader leader = context.metadata().leader(partition.partition());
            epochs.add(leader == null ? 0 : leader.epoch());
            request.addPartitions(FetchPartition.newBuilder()
                    .setTarget(PartitionMessages.toProto(partition.partition()))
                    .setTopicId(partition.topicId())
                    .setOffset(partition.nextFetchOffset())
                    .setMaxBytes(Math.min(maxBytes, context.settings().partitionMaxBytes())));
        }
        InFlightFetch call = new InFlightFetch(endpoint, nowMs, maxWaitMs, maxBytes, partitions, epochs);
        calls.add(call);
        lastFetches.put(endpoint, ++fetches);
        context.calls()
                .start(
                        endpoint,
                        method,
                        request.build(),
                        maxWaitMs + context.settings().requestTimeoutMs(),
                        outcome -> onResponse(call, outcome));
        return true;
    }

    /** Splits the budget among leaders, so that a long poll to an idle one does not block the others. */
    private int maxResponseBytes() {
        long leaders = assigned.all().stream()
                .map(partition -> context.metadata().leader(partition.partition()))
                .filter(Objects::nonNull)
                .map(Leader::endpoint)
                .distinct()
                .count();
        long shareBytes = context.settings().fetchMaxBytes() / Math.max(1, leaders);
        return (int) Math.max(1, Math.min(MAX_RESPONSE_BYTES, shareBytes));
    }

    /** Always allows one fetch if nothing is buffered or in flight, so that a small budget still makes progress. */
    private boolean fitsBudget(int maxBytes) {
        long usedBytes = calls.stream().mapToLong(InFlightFetch::maxBytes).sum();
        for (AssignedPartition partition : assigned.all()) {
            // Paused partitions may hold their buffers indefinitely, so they do not count.
            usedBytes += partition.isReadable() ? partition.cursor().bufferedBytes() : 0;
        }
        return usedBytes == 0 || usedBytes + maxBytes <= context.settings().fetchMaxBytes();
    }

    private void onResponse(InFlightFetch call, Outcome<List<FetchedBatches>> outcome) {
        calls.remove(call);
        long nowMs = context.clock().nowMs();
        if (outcome instanceof Outcome.Success<List<FetchedBatches>> response) {
            long sizeBytes = response.value().stream()
                    .mapToLong(fetched -> fetched.partition().getSerializedSize())
                    .sum();
            context.metrics().recordFetch(sizeBytes, call.elapsedMs(nowMs));
        }
        if (outcome instanceof Outcome.Failed<List<FetchedBatches>> failed
                && failed.failure().isTransport()) {
            context.refresher().deprioritize(call.endpoint(), nowMs);
        }
        for (int i = 0; i < call.size(); i++) {
            AssignedPartition partition = call.partition(i);
            if (partition == null) {
                continue;
            }
            partition.call(null);
            if (outcome instanceof Outcome.Success<List<FetchedBatches>> response) {
                List<FetchedBatches> fetched = response.value();
                onFetched(partition, i < fetched.size() ? fetched.get(i) : FetchedBatches.NONE, call.epoch(i), nowMs);
            } else if (outcome instanceof Outcome.Failed<List<FetchedBatches>> failed) {
                onFailure(partition, failed.failure(), call.epoch(i), nowMs);
            }
        }
    }

    private void onFetched(AssignedPartition partition, FetchedBatches fetched, int epoch, long nowMs) {
        switch (fetched.partition().getOutcomeCase()) {
            case DATA -> onFetched(partition, fetched.partition().getData(), fetched.release());
            case ERROR ->
                onFailure(partition, BrokerFailure.of(fetched.partition().getError()), epoch, nowMs);
            case OUTCOME_NOT_SET ->
                onFailure(
                        partition,
                        BrokerFailure.ofClient(Status.Code.INTERNAL, "the broker's response contains no result"),
                        epoch,
                        nowMs);
        }
    }

    private void onFetched(AssignedPartition partition, FetchedData data, Runnable release) {
        partition.confirmTopic();
        try {
            for (ByteString encoded : data.getEncodedBatchesList()) {
                partition.add(ByteStrings.view(encoded));
            }
            partition.skipTo(data.getNextOffset());
            partition.cursor().whenRead(release);
        } catch (InvalidBatchException e) {
            partition.fail(new CorruptRecordException(partition.partition(), partition.nextFetchOffset(), e));
        }
        boolean endsAtStable =
                context.settings().isolation() == IsolationLevel.READ_COMMITTED && data.hasLastStableOffset();
        partition.endOffset(endsAtStable ? data.getLastStableOffset() : data.getHighWatermark());
        if (data.getEncodedBatchesCount() > 0) {
            // Rotate for fairness: brokers fill responses in request order.
            assigned.moveToEnd(partition);
        }
    }

    private void onFailure(AssignedPartition partition, BrokerFailure failure, int epoch, long nowMs) {
        if (failure.reason() == Reason.REASON_OFFSET_OUT_OF_RANGE) {
            onOutOfRange(partition, epoch, nowMs);
            return;
        }
        if (!failure.isRetriable()) {
            partition.fail(failure.toException(true));
            return;
        }
        if (failure.reason() == Reason.REASON_UNKNOWN_TOPIC) {
            partition.rejectTopic();
        }
        Leader hint = failure.hint();
        if (hint != null) {
            context.metadata().updateLeader(partition.partition(), hint);
        }
        Leader leader = context.metadata().leader(partition.partition());
        if (leader == null || leader.epoch() <= epoch) {
            context.refresher().requestUpdate(nowMs);
        }
        // The backoff does not apply to a newer leader.
        partition.backOff(
                nowMs + Math.max(failure.retryAfterMs(), context.backoff().delayMs(partition.failures() + 1)), epoch);
    }

    private void onOutOfRange(AssignedPartition partition, int epoch, long nowMs) {
        if (partition.nextFetchOffset() != partition.position()) {
            // Return the buffered records before resetting.
            partition.backOff(nowMs + context.backoff().delayMs(partition.failures() + 1), epoch);
            return;
        }
        LOG.warn(
                "Fetch offset {} is out of range for {}; applying auto.offset.reset",
                partition.position(),
                partition.partition());
        reset(partition, new OffsetOutOfRangeException(Map.of(partition.partition(), partition.position())));
    }

    /** Positions a partition that has no committed offset. */
    void start(AssignedPartition partition) {
        if (partition.isNew() && reset instanceof OffsetReset.Latest) {
            // All its records were written after the consumer began to read.
            partition.seek(new OffsetQuery.Earliest());
        } else {
            reset(partition, new NoOffsetForPartitionException(partition.partition()));
        }
    }

    /** Applies {@code auto.offset.reset}; {@code none} fails the partition. */
    private void reset(AssignedPartition partition, BalsaException otherwise) {
        if (reset instanceof OffsetReset.Earliest) {
            partition.seek(new OffsetQuery.Earliest());
        } else if (reset instanceof OffsetReset.Latest) {
            partition.seek(new OffsetQuery.Latest());
        } else if (reset instanceof OffsetReset.ByDuration back) {
            partition.seek(new OffsetQuery.Timestamp(
                    Math.max(0, context.clock().wallMs() - Timeouts.toMillis(back.duration()))));
        } else {
            partition.fail(otherwise);
        }
    }
}
