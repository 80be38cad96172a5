package dev.balsa.client.consumer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.CoordinatorCalls;
import dev.balsa.client.group.CoordinatorCalls.Retry;
import dev.balsa.client.net.BrokerFailure;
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
        for (AssignedPartition partition : assignment.all()) {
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
        FetchOffsetsRequest.Builder request =
                FetchOffsetsRequest.newBuilder().setGroup(group).setNoForward(true);
        for (TopicPartition partition : partitions) {
            request.addPartitions(dev.balsa.proto.v1.TopicPartition.newBuilder()
                    .setTopic(partition.topic())
                    .setPartition(partition.partition()));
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
        if (!committed.getTopicId().isEmpty() && !committed.getTopicId().equals(partition.topicId())) {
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
        AtomicReference<@Nullable Outcome<FetchOffsetsResponse>> result = new AtomicReference<>();
        send(ordered, context.clock().nowMs() + Timeouts.toMillis(timeout), result::set);
        loop.await(ConsumerEventLoop.withGracePeriod(timeout), () -> result.get() != null);
        Outcome<FetchOffsetsResponse> outcome = result.get();
        if (outcome instanceof Outcome.Success<FetchOffsetsResponse> response) {
            return read(ordered, response.value());
        } else if (outcome instanceof Outcome.Failed<FetchOffsetsResponse> failed
                && !failed.failure().isRetriable()) {
            throw exception(failed.failure());
        }
        BrokerFailure last =
                outcome instanceof Outcome.Failed<FetchOffsetsResponse> failed ? failed.failure() : calls.lastFailure();
        throw new ClientTimeoutException(
                "committed offsets of group " + group + " could not be found within " + Timeouts.toMillis(timeout)
                        + " ms" + (last == null ? "" : ": " + last.message()),
                true);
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
