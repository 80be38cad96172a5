package dev.balsa.broker.queue.api;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RedriveQueueResponse;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Sends back the dead letters of one acquisition, accepts those that are committed, and gives back the others. */
final class RedriveStep {
    private final DeliveryDependencies shared;
    private final QueueApi queues;
    private final RequestContext context;
    private final QueueRoute route;
    private final boolean mayOverwrite;
    private final RedriveQueueResponse.Builder counts;
    private final Set<String> finishedReceipts = new LinkedHashSet<>();
    private @Nullable Failure failure;

    RedriveStep(
            DeliveryDependencies shared,
            QueueApi queues,
            RequestContext context,
            QueueRoute route,
            boolean mayOverwrite,
            RedriveQueueResponse.Builder counts) {
        this.shared = shared;
        this.queues = queues;
        this.context = context;
        this.route = route;
        this.mayOverwrite = mayOverwrite;
        this.counts = counts;
    }

    /** Completes with whether any dead letter was finished. */
    CompletableFuture<Boolean> run(List<Delivery> deadLetters, long endOffset, RedriveApi.Producer producer) {
        // Stale metadata must not make a dead letter look like that of a deleted topic.
        return shared.resolver()
                .catchUp()
                .thenComposeAsync(
                        image -> Futures.attempt(
                                () -> produce(image, byOrigin(image, deadLetters, endOffset), producer)),
                        shared.encoding().forConnectionOf(context.memory()))
                .exceptionally(thrown -> {
                    failure = Futures.failure(thrown);
                    return null;
                })
                .thenCompose(_ -> settle(deadLetters))
                .thenCompose(_ -> failure == null
                        ? CompletableFuture.completedFuture(!finishedReceipts.isEmpty())
                        : Futures.failed(failure));
    }

    private Map<PartitionId, List<Delivery>> byOrigin(MetadataImage image, List<Delivery> deadLetters, long endOffset) {
        Map<PartitionId, List<Delivery>> origins = new LinkedHashMap<>();
        for (Delivery deadLetter : deadLetters) {
            if (deadLetter.getRecord().getOffset() >= endOffset) {
                break;
            }
            Record record = deadLetter.getRecord();
            if (!DeadLetterHeaders.value(record, DeadLetterHeaders.GROUP).equals(route.group())) {
                skip(deadLetter);
                continue;
            }
            DeadLetterOrigin source = DeadLetterHeaders.origin(record).orElse(null);
            String partition = DeadLetterHeaders.value(record, DeadLetterHeaders.PARTITION);
            if (source == null || !partition.matches("[0-9]{1,9}")) {
                counts.setUnverified(counts.getUnverified() + 1);
                skip(deadLetter);
                continue;
            }
            String name = source.topic();
            TopicImage topic = image.topic(name);
            if (topic != null && !topic.originId().equals(source.originId())) {
                counts.setFromDeletedTopics(counts.getFromDeletedTopics() + 1);
                skip(deadLetter);
                continue;
            }
            Failure obstacle = obstacle(image, name, topic);
            if (obstacle != null) {
                // The error suggests a reset, so the earlier dead letters must be sent first.
                if (origins.isEmpty()) {
                    onRejected(deadLetter, obstacle);
                }
                break;
            }
            // The topic may have been restored from a backup with fewer partitions.
            var origin = new PartitionId(
                    name,
                    Integer.parseInt(partition)
                            % Objects.requireNonNull(topic).partitions().size());
            origins.computeIfAbsent(origin, _ -> new ArrayList<>()).add(deadLetter);
        }
        return origins;
    }

    private @Nullable Failure obstacle(MetadataImage image, String name, @Nullable TopicImage topic) {
        if (topic == null || image.queues().get(route.group(), topic.id()) == null) {
            return Failures.invalid(
                    topic == null
                            ? "their topic " + name + " does not exist; restore it under that name"
                            : "the group has no queue on topic " + name
                                    + "; if they belong there, run `balsa queue create`");
        }
        RaftGroupId first = topic.partitions().getFirst().group();
        if (!mayOverwrite && shared.producePolicies().apply(first).cleanup().compacts()) {
            return Failure.of(
                    ErrorReason.POLICY_VIOLATION,
                    "topic " + name + " is compacted, so they would replace newer values of their keys and undo"
                            + " deletions; allow that with `balsa queue redrive --overwrite`");
        }
        return null;
    }

    private void skip(Delivery deadLetter) {
        finishedReceipts.add(deadLetter.getReceipt());
        counts.setSkipped(counts.getSkipped() + 1);
    }

    private CompletableFuture<Void> produce(
            MetadataImage image, Map<PartitionId, List<Delivery>> origins, RedriveApi.Producer producer)
            throws FailureException {
        if (origins.isEmpty()) {
            return CompletableFuture.allOf();
        }
        ProduceRequest.Builder request = ProduceRequest.newBuilder().setAcks(AckLevel.ACK_LEVEL_QUORUM);
        List<List<Delivery>> batches = new ArrayList<>();
        for (var origin : origins.entrySet()) {
            RecordBatcher batcher = shared.batcher(origin.getKey());
            // The topic may be created again while the write is on its way.
            String topicId = Objects.requireNonNull(image.topic(origin.getKey().topic()))
                    .id()
                    .toString();
            for (List<Delivery> batch :
                    batcher.divide(origin.getValue(), deadLetter -> RecordBatcher.maxBytes(original(deadLetter)))) {
                batches.add(batch);
                request.addWritesBuilder()
                        .setTarget(CommonMessages.target(origin.getKey()))
                        .setTopicId(topicId)
                        .setEncodedBatch(UnsafeByteOperations.unsafeWrap(batcher.encode(
                                batch.stream().map(RedriveStep::original).toList())));
            }
        }
        return producer.produce(request.build()).thenAccept(results -> {
            for (int i = 0; i < results.size(); i++) {
                List<Delivery> batch = batches.get(i);
                results.get(i)
                        .match(
                                _ -> {
                                    batch.forEach(deadLetter -> finishedReceipts.add(deadLetter.getReceipt()));
                                    counts.setRedriven(counts.getRedriven() + batch.size());
                                },
                                cause -> onRejected(batch.getFirst(), cause));
            }
        });
    }

    private static BatchRecord original(Delivery deadLetter) {
        Record record = deadLetter.getRecord();
        return new BatchRecord(
                record.getOffset(),
                record.getTimestampMs(),
                record.getHasKey() ? record.getKey().asReadOnlyByteBuffer() : null,
                record.getNullValue() ? null : record.getValue().asReadOnlyByteBuffer(),
                record.getHeadersList().stream()
                        .filter(header -> !DeadLetterHeaders.isReserved(header.getKey()))
                        .map(header -> new BatchRecord.Header(
                                header.getKey(),
                                header.getNullValue() ? null : header.getValue().asReadOnlyByteBuffer()))
                        .toList());
    }

    private void onRejected(Delivery first, Failure cause) {
        if (failure == null) {
            failure = Failure.of(
                    cause.reason(),
                    "cannot send back the dead letters from offset "
                            + first.getRecord().getOffset() + " of "
                            + new PartitionId(route.topic(), first.getPartition()) + ": " + cause.message()
                            + (cause.reason().isRetriable()
                                    ? ""
                                    : "; or skip them with `balsa queue reset` on the dead-letter topic"));
        }
    }

    private CompletableFuture<Void> settle(List<Delivery> deadLetters) {
        AcknowledgeRequest.Builder request = AcknowledgeRequest.newBuilder().setGroup(route.group());
        finishedReceipts.forEach(receipt -> request.addAcknowledgementsBuilder()
                .setReceipt(receipt)
                .setType(AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT));
        List<Delivery> others = deadLetters.stream()
                .filter(deadLetter -> !finishedReceipts.contains(deadLetter.getReceipt()))
                .toList();
        // If the retries fail, the dead letters stay locked for the group's lock duration, and are then sent again.
        return shared.within(
                context.timeoutNanos(),
                CompletableFuture.allOf(queues.acknowledgeOwn(context, request.build()), route.giveBack(others)));
    }
}
