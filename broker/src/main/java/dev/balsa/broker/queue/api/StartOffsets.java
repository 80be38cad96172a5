package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.group.PartitionPositions;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.queue.config.QueueKeys;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.ResetQueueRequest;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Asks the partition leaders where a queue starts, when it is created or reset. Thread-safe and non-blocking. */
public record StartOffsets(
        PartitionRouter router, PartitionPositions positions, InstantSource wallClock, MonotonicClock clock) {
    /** Returns an offset for each partition, or fails if one of them would be a guess. */
    CompletableFuture<List<Long>> ofNewQueue(
            MetadataImage image, String group, TopicImage topic, QueueStart start, long timeoutNanos) {
        String policy = switch (start) {
            case QUEUE_START_EARLIEST -> "earliest";
            case QUEUE_START_LATEST -> "latest";
            default -> ShareOptions.get(image, group, QueueKeys.AUTO_OFFSET_RESET);
        };
        // A redrive would never see the dead letters before the start.
        boolean isRedrive =
                ShareOptions.get(image, group, GroupOptions.DEAD_LETTER_TOPIC).equals(topic.name());
        ResetQueueRequest.Builder target = ResetQueueRequest.newBuilder();
        switch (isRedrive ? "earliest" : policy) {
            case "earliest" -> target.setEarliest(true);
            case "latest" -> target.setLatest(true);
            default -> target.setDurationMs(QueueKeys.durationMs(policy));
        }
        return find(topic, allPartitions(topic), target.build(), timeoutNanos)
                .thenCompose(results -> Futures.of(() -> {
                    List<Long> offsets = new ArrayList<>();
                    for (Result<Long> result : results) {
                        // Offset 0 skips nothing, so the earliest start needs no leader.
                        offsets.add(
                                target.hasEarliest() && result instanceof Result.Failed<Long> ? 0 : result.orThrow());
                    }
                    return offsets;
                }));
    }

    static List<Integer> allPartitions(TopicImage topic) {
        return IntStream.range(0, topic.partitions().size()).boxed().toList();
    }

    /** Returns the offset of the request's target in each of the partitions. */
    CompletableFuture<List<Result<Long>>> find(
            TopicImage topic, List<Integer> partitions, ResetQueueRequest target, long timeoutNanos) {
        OptionalLong timestampMs = target.hasDurationMs()
                ? OptionalLong.of(Math.max(0, wallClock.millis() - target.getDurationMs()))
                : CommonMessages.optional(target.hasTimestampMs(), target.getTimestampMs());
        List<PartitionPositions.Query> queries = new ArrayList<>();
        for (int number : partitions) {
            var partition = new PartitionId(topic.name(), number);
            if (router.route(partition) instanceof PartitionRouter.Target.Local local
                    && !local.replica().topicId().equals(topic.id())) {
                return Futures.failed(
                        Failures.noLeader("topic " + topic.name() + " has just been deleted and created again"));
            }
            queries.add(new PartitionPositions.Query(partition, OptionalLong.empty(), timestampMs));
        }
        return positions
                .find(queries, clock.nanos() + timeoutNanos)
                .thenApply(results ->
                        results.stream().map(result -> offset(result, target)).toList());
    }

    private static Result<Long> offset(Result<PartitionPositions.Position> result, ResetQueueRequest target) {
        return switch (result) {
            case Result.Failed<PartitionPositions.Position>(var failure) -> new Result.Failed<>(failure);
            case Result.Ok<PartitionPositions.Position>(var log) ->
                new Result.Ok<>(
                        switch (target.getToCase()) {
                            case EARLIEST, TO_NOT_SET -> log.logStartOffset();
                            case LATEST -> log.highWatermark();
                            case OFFSET -> target.getOffset();
                            case TIMESTAMP_MS, DURATION_MS -> log.timestampOffset();
                        });
        };
    }
}
