package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.access.AccessControl;
import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.partition.produce.ProduceOutcome;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DescribeQueueRequest;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.QueuePartition;
import dev.balsa.proto.v1.QueueStart;
import dev.balsa.proto.v1.RedriveQueueRequest;
import dev.balsa.proto.v1.RedriveQueueResponse;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Sends dead letters back. It consumes the dead-letter topic through a queue of the same group, so that the progress
 * survives any failure and concurrent calls share the work. Thread-safe and non-blocking.
 */
public final class RedriveApi {
    private static final int DEFAULT_RECORDS = 500;
    private static final long PAGE_MS = 2_000;
    private static final long LOCKED_RETRY_MS = 1_000;

    /** Produces with the caller's rights and quota, to any leader. */
    public interface Producer {
        /** Returns one result per write, in order. */
        CompletableFuture<List<Result<ProduceOutcome.Appended>>> produce(ProduceRequest request);
    }

    private final DeliveryDependencies shared;
    private final QueueApi queues;
    private final QueueAdminApi admin;
    private final AccessControl accessControl;

    public RedriveApi(DeliveryDependencies shared, QueueApi queues, QueueAdminApi admin, AccessControl accessControl) {
        this.shared = shared;
        this.queues = queues;
        this.admin = admin;
        this.accessControl = accessControl;
    }

    /** Sends back one page. A dead letter that cannot be written stays in the queue, and fails the next page. */
    public CompletableFuture<RedriveQueueResponse> redrive(
            RequestContext context, RedriveQueueRequest request, Producer producer) {
        String group = request.getGroup();
        return accessControl.audited(context, "RedriveQueue", AclOperation.READ, Resource.group(group), () -> {
            Failures.checkRange("max_records", request.getMaxRecords(), 0, QueueApi.MAX_RECORDS);
            return shared.resolver()
                    .catchUp()
                    .thenCompose(image -> accessControl.serve(
                            context,
                            access -> shared.resolver()
                                    .resolve(
                                            context,
                                            group,
                                            deadLetterTopic(access, image, group),
                                            QueueStart.QUEUE_START_EARLIEST)))
                    .thenCompose(queue -> queues.route(queue.id()))
                    .thenCompose(route -> new Page(context, request, producer, route).run());
        });
    }

    private static String deadLetterTopic(Access access, MetadataImage image, String group) throws FailureException {
        if (!image.queues().hasGroup(group)) {
            throw new FailureException(
                    ErrorReason.UNKNOWN_GROUP,
                    "group " + TopicName.quoted(group) + " has no queue; list the existing queues");
        }
        String topic = ShareOptions.get(image, group, GroupOptions.DEAD_LETTER_TOPIC);
        if (topic.isEmpty()) {
            throw FailureException.invalid("group " + TopicName.quoted(group)
                    + " has no dead-letter topic; set its option " + GroupOptions.DEAD_LETTER_TOPIC.name());
        }
        Failure denial = access.denialOfUnnamed(AclOperation.READ, Resource.topic(topic), "the dead-letter topic");
        if (denial != null) {
            throw denial.toException();
        }
        return topic;
    }

    /** One call. Its steps run one after another. */
    private final class Page {
        private final RequestContext context;
        private final Producer producer;
        private final QueueRoute route;
        private final int maxRecords;
        private final boolean mayOverwrite;
        private final long endNanos;
        private final RedriveQueueResponse.Builder response = RedriveQueueResponse.newBuilder();

        Page(RequestContext context, RedriveQueueRequest request, Producer producer, QueueRoute route) {
            this.context = context;
            this.producer = producer;
            this.route = route;
            maxRecords = request.getMaxRecords() == 0 ? DEFAULT_RECORDS : request.getMaxRecords();
            mayOverwrite = request.getOverwrite();
            endNanos = shared.clock().nanos() + context.timeoutNanos(2 * PAGE_MS) / 2;
            response.setNextPageToken(request.getPageToken());
        }

        CompletableFuture<RedriveQueueResponse> run() {
            // An error would hide the counts. The next call meets it again.
            return step(true)
                    .exceptionallyCompose(thrown -> response.getRedriven() + response.getSkipped() > 0
                            ? CompletableFuture.allOf()
                            : CompletableFuture.failedFuture(thrown))
                    .thenApply(_ -> response.build());
        }

        /** @param mayContinue if false, only finds out whether the redrive is complete */
        private CompletableFuture<Void> step(boolean mayContinue) {
            var request = DescribeQueueRequest.newBuilder()
                    .setGroup(route.group())
                    .setTopic(route.topic())
                    .build();
            return admin.describe(context, request)
                    .thenCompose(described -> Futures.attempt(() -> {
                        List<QueuePartition> partitions = described.getQueues(0).getPartitionsList();
                        LongBuffer endOffsets = endOffsets(partitions);
                        Optional<QueuePartition> next = partitions.stream()
                                .limit(endOffsets.limit())
                                .filter(partition ->
                                        partition.getStartOffset() < endOffsets.get(partition.getPartition()))
                                .min(Comparator.comparingLong(Page::held));
                        if (next.isEmpty()) {
                            response.clearNextPageToken();
                        }
                        return next.isPresent() && mayContinue
                                ? drain(next.get(), endOffsets.get(next.get().getPartition()))
                                : CompletableFuture.allOf();
                    }));
        }

        private static long held(QueuePartition partition) {
            return partition.getCounts().getLocked() + partition.getCounts().getDelayed();
        }

        /** A page token holds the queue id, and the end offset of each partition as of the first call. */
        private LongBuffer endOffsets(List<QueuePartition> partitions) throws FailureException {
            ByteBuffer current =
                    ByteBuffer.allocate(Long.BYTES * (1 + partitions.size())).putLong(route.queueId());
            for (QueuePartition partition : partitions) {
                if (partition.hasError()) {
                    throw Failures.noLeader(name(partition) + " is unavailable ("
                                    + partition.getError().getReason() + ")")
                            .toException();
                }
                current.putLong(partition.getEndOffset());
            }
            if (response.getNextPageToken().isEmpty()) {
                response.setNextPageToken(Base64.getUrlEncoder().encodeToString(current.array()));
            }
            LongBuffer token;
            try {
                token = ByteBuffer.wrap(Base64.getUrlDecoder().decode(response.getNextPageToken()))
                        .asLongBuffer();
            } catch (IllegalArgumentException e) {
                throw invalidToken();
            }
            if (token.remaining() < 2 || token.get() != route.queueId()) {
                throw invalidToken();
            }
            // A forced recovery can shorten a log.
            LongBuffer offsets = token.slice();
            for (int i = 0; i < Math.min(offsets.limit(), partitions.size()); i++) {
                offsets.put(i, Math.min(offsets.get(i), partitions.get(i).getEndOffset()));
            }
            return offsets;
        }

        private static FailureException invalidToken() {
            return FailureException.invalid(
                    "the page token is malformed, or the dead-letter topic has changed; start again without it");
        }

        private CompletableFuture<Void> drain(QueuePartition partition, long endOffset) {
            int records = Math.min(DEFAULT_RECORDS, maxRecords - response.getRedriven());
            context.memory().releaseResponses();
            var demand = new Demand(
                    context, records, QueueApi.DEFAULT_BYTES, /* isLongPoll= */ false, /* isConcurrent= */ false);
            return route.acquire(partition.getPartition(), demand, true)
                    .thenCompose(acquired -> new RedriveStep(shared, queues, context, route, mayOverwrite, response)
                            .run(acquired.getDeliveriesList(), endOffset, producer))
                    .thenCompose(hasAdvanced -> {
                        if (!hasAdvanced && held(partition) > 0) {
                            return Futures.failed(Failures.throttled("dead letters of " + name(partition)
                                            + " are locked by another redrive or consumer, or by a redrive that a broker failure has interrupted; try again"
                                            + " after the group's share.record.lock.duration.ms")
                                    .withRetryAfterMs(LOCKED_RETRY_MS));
                        }
                        return step(hasAdvanced
                                && response.getRedriven() < maxRecords
                                && shared.clock().nanos() - endNanos < 0
                                && !context.isCancelled());
                    });
        }

        private PartitionId name(QueuePartition partition) {
            return new PartitionId(route.topic(), partition.getPartition());
        }
    }
}
