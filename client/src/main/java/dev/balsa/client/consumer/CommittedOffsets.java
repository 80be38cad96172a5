package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.CoordinatorCalls.Retry;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsResponse;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches committed offsets, for the application and to initialize positions. */
final class CommittedOffsets implements ConsumerEventLoop.Task {
    private static final Logger LOG = LoggerFactory.getLogger(CommittedOffsets.class);

    private final ConsumerContext context;
    private final CoordinatorCalls calls;
    private final String group;
    private final Assignment assignment;
    private final Fetcher fetcher;
    private final ConsumerEventLoop loop;
    private boolean inFlight;
    private long notBeforeMs;

    CommittedOffsets(
            ConsumerContext context,
            CoordinatorCalls calls,
            String group,
            Assignment assignment,
            Fetcher fetcher,
            ConsumerEventLoop loop) {
        this.context = context;
        this.calls = calls;
        this.group = group;
        this.assignment = assignment;
        this.fetcher = fetcher;
        this.loop = loop;
    }

    /** Requests the committed offsets of partitions that have no position yet. */
    @Override
    public long step(long nowMs) {
        if (inFlight) {
            return Long.MAX_VALUE;
        }
        if (nowMs < notBeforeMs) {
            return notBeforeMs;
        }
        List<AssignedPartition> waiting = new ArrayList<>();
        for (AssignedPartition partition : assignment.active()) {
            if (partition.awaitsCommitted()
                    && partition.isPositionDemanded()
                    && partition.failure() == null
                    && !partition.topicId().isEmpty()) {
                waiting.add(partition);
            }
        }
        if (waiting.isEmpty()) {
            return Long.MAX_VALUE;
        }
        inFlight = true;
        send(
                waiting.stream().map(AssignedPartition::partition).toList(),
                nowMs + context.settings().apiTimeoutMs(),
                outcome -> {
                    inFlight = false;
                    onOffsetsFetched(waiting, outcome);
                });
        // Run again immediately so that CoordinatorCalls sends the request.
        return nowMs;
    }

    private void send(
            Collection<TopicPartition> partitions,
            long deadlineMs,
            UnaryCalls.Receiver<FetchOffsetsResponse> receiver) {
        FetchOffsetsRequest.Builder request = FetchOffsetsRequest.newBuilder()
                .setGroup(group)
                .setRequireStable(true)
                .setNoForward(true);
        for (TopicPartition partition : partitions) {
            request.addPartitions(PartitionMessages.toProto(partition));
        }
        calls.start(
                OffsetServiceGrpc.getFetchOffsetsMethod(),
                request.build(),
                deadlineMs,
                0,
                Retry.UNTIL_DEADLINE,
                receiver);
    }

    private void onOffsetsFetched(List<AssignedPartition> waiting, Outcome<FetchOffsetsResponse> outcome) {
        if (outcome instanceof Outcome.Failed<FetchOffsetsResponse> failed) {
            LOG.warn("Failed to fetch committed offsets: {}", failed.failure().message());
            if (!failed.failure().isRetriable()) {
                waiting.stream()
                        .filter(AssignedPartition::awaitsCommitted)
                        .forEach(partition -> partition.fail(exception(failed.failure())));
            }
        } else if (outcome instanceof Outcome.Success<FetchOffsetsResponse> response) {
            for (int i = 0; i < waiting.size(); i++) {
                AssignedPartition partition = waiting.get(i);
                // The application may have called seek in the meantime.
                if (partition.awaitsCommitted() && i < response.value().getOffsetsCount()) {
                    initPosition(partition, response.value().getOffsets(i));
                }
            }
        }
    }

    private void initPosition(AssignedPartition partition, FetchedOffset committed) {
        if (committed.hasError() && !BrokerFailure.of(committed.getError()).isRetriable()) {
            partition.fail(exception(BrokerFailure.of(committed.getError())));
        } else if (committed.hasError()) {
            // A transaction has an offset pending. Starting at the older one would process its input twice.
            notBeforeMs = context.clock().nowMs() + context.backoff().delayMs(1);
        } else if (!committed.getTopicId().isEmpty() && !committed.getTopicId().equals(partition.topicId())) {
            // The topic was recreated, and either the coordinator or this consumer does not know it yet.
            long nowMs = context.clock().nowMs();
            partition.rejectTopic();
            context.refresher().requestUpdate(nowMs);
            notBeforeMs = nowMs + context.backoff().delayMs(1);
        } else if (committed.hasOffset() && committed.getOffset() >= 0) {
            partition.onOffsetResolved(committed.getOffset());
        } else {
            fetcher.start(partition);
        }
    }

    /**
     * Returns the committed offsets, with null for partitions that have none.
     *
     * @throws ClientTimeoutException on timeout
     */
    Map<TopicPartition, @Nullable OffsetAndMetadata> find(Set<TopicPartition> partitions, Duration timeout) {
        if (partitions.isEmpty()) {
            return Map.of();
        }
        List<TopicPartition> ordered = List.copyOf(partitions);
        long deadlineMs = context.clock().nowMs() + Timeouts.toMillis(timeout);
        BrokerFailure last = null;
        for (int attempt = 1; attempt == 1 || !remaining(deadlineMs).isZero(); attempt++) {
            AtomicReference<@Nullable Outcome<FetchOffsetsResponse>> result = new AtomicReference<>();
            send(ordered, deadlineMs, result::set);
            loop.await(ConsumerEventLoop.withGracePeriod(remaining(deadlineMs)), () -> result.get() != null);
            if (result.get() instanceof Outcome.Success<FetchOffsetsResponse> response) {
                last = unstable(response.value());
                if (last == null) {
                    return read(ordered, response.value());
                }
            } else if (result.get() instanceof Outcome.Failed<FetchOffsetsResponse> failed) {
                if (!failed.failure().isRetriable()) {
                    throw exception(failed.failure());
                }
                last = last != null ? last : failed.failure();
            } else if (last == null) {
                last = calls.lastFailure();
            }
            long delayMs = Math.min(
                    context.backoff().delayMs(attempt), remaining(deadlineMs).toMillis());
            loop.await(Duration.ofMillis(delayMs), () -> false);
        }
        throw new ClientTimeoutException(
                "committed offsets of group " + group + " could not be found within " + Timeouts.toMillis(timeout)
                        + " ms" + (last == null ? "" : ": " + last.message()),
                true);
    }

    private Duration remaining(long deadlineMs) {
        return Duration.ofMillis(Math.max(0, deadlineMs - context.clock().nowMs()));
    }

    /** Returns the error of the first partition for which a transaction has an offset pending, or null. */
    private static @Nullable BrokerFailure unstable(FetchOffsetsResponse response) {
        return response.getOffsetsList().stream()
                .filter(FetchedOffset::hasError)
                .map(offset -> BrokerFailure.of(offset.getError()))
                .findFirst()
                .orElse(null);
    }

    private static Map<TopicPartition, @Nullable OffsetAndMetadata> read(
            List<TopicPartition> ordered, FetchOffsetsResponse response) {
        Map<TopicPartition, @Nullable OffsetAndMetadata> found = new HashMap<>();
        for (int i = 0; i < ordered.size(); i++) {
            FetchedOffset fetched =
                    i < response.getOffsetsCount() ? response.getOffsets(i) : FetchedOffset.getDefaultInstance();
            found.put(
                    ordered.get(i),
                    !fetched.hasOffset() || fetched.getOffset() < 0
                            ? null
                            : new OffsetAndMetadata(
                                    fetched.getOffset(),
                                    fetched.hasLeaderEpoch() ? Optional.of(fetched.getLeaderEpoch()) : Optional.empty(),
                                    fetched.getMetadata()));
        }
        return found;
    }

    private static BalsaException exception(BrokerFailure failure) {
        return GroupFailures.exception(failure);
    }
}
