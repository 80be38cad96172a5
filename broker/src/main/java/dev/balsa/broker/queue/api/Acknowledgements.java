package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.access.Access;
import dev.balsa.broker.api.routing.PartitionRouter;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.queue.config.QueueKeys;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.broker.queue.leader.QueueRequest;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.AcknowledgeRequest;
import dev.balsa.proto.v1.AcknowledgeResponse;
import dev.balsa.proto.v1.AcknowledgeResult;
import dev.balsa.proto.v1.Acknowledgement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/** Serves one Acknowledge request, with one call per local partition and one per other leader. */
final class Acknowledgements {
    private static final long MAX_DELAY_MS = TimeUnit.DAYS.toMillis(7);

    /** A silent leader delays the results of the others by this much. */
    static final long TIMEOUT_MS = 5_000;

    private record Target(long queueId, int partition) {}

    private record Item(int index, QueueAck ack) {}

    private final DeliveryDependencies shared;
    private final Access access;
    private final AcknowledgeRequest request;
    private final LongSupplier timeoutNanos;

    /** Each element has one writer, whose future the response waits for. */
    private final AcknowledgeResult[] results;

    /** The shortest that a leader has reported; their metadata may differ. */
    private final AtomicInteger lockMs = new AtomicInteger();

    /** @param timeoutNanos returns the time for a call to a leader that starts now */
    Acknowledgements(
            DeliveryDependencies shared, Access access, AcknowledgeRequest request, LongSupplier timeoutNanos) {
        this.timeoutNanos = timeoutNanos;
        this.shared = shared;
        this.access = access;
        this.request = request;
        results = new AcknowledgeResult[request.getAcknowledgementsCount()];
    }

    CompletableFuture<AcknowledgeResponse> start() {
        Receipts receipts = shared.receipts(request.getGroup());
        Map<Target, List<Item>> targets = new LinkedHashMap<>();
        for (int i = 0; i < results.length; i++) {
            try {
                Acknowledgement message = request.getAcknowledgements(i);
                QueueAck.Type type = type(message);
                Receipts.Receipt receipt = receipts.decode(message.getReceipt());
                var ack = new QueueAck(
                        receipt.offset(),
                        receipt.offset(),
                        receipt.acquisitionId(),
                        type,
                        delayMs(message),
                        message.getReason());
                targets.computeIfAbsent(new Target(receipt.queueId(), receipt.partition()), _ -> new ArrayList<>())
                        .add(new Item(i, ack));
            } catch (FailureException e) {
                results[i] = failed(e.failure());
            }
        }
        return send(targets, false)
                .thenApply(_ -> AcknowledgeResponse.newBuilder()
                        .addAllResults(Arrays.asList(results))
                        .setLockMs(lockMs.get())
                        .build());
    }

    private static QueueAck.Type type(Acknowledgement message) throws FailureException {
        return switch (message.getType()) {
            case ACKNOWLEDGE_TYPE_ACCEPT -> QueueAck.Type.ACCEPT;
            case ACKNOWLEDGE_TYPE_RELEASE -> QueueAck.Type.RELEASE;
            case ACKNOWLEDGE_TYPE_REJECT -> QueueAck.Type.REJECT;
            case ACKNOWLEDGE_TYPE_RENEW -> QueueAck.Type.RENEW;
            case ACKNOWLEDGE_TYPE_RETURN -> QueueAck.Type.RETURN;
            case ACKNOWLEDGE_TYPE_START -> QueueAck.Type.START;
            case ACKNOWLEDGE_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                throw FailureException.invalid(
                        "the acknowledgement has no known type; use ACCEPT, RELEASE, REJECT, RENEW, RETURN or START");
        };
    }

    private static long delayMs(Acknowledgement message) throws FailureException {
        if (message.getDelayMs() < 0 || message.getDelayMs() > MAX_DELAY_MS) {
            throw FailureException.invalid(
                    "delay_ms is " + message.getDelayMs() + "; it must be in 0.." + MAX_DELAY_MS);
        }
        return message.hasDelayMs() ? message.getDelayMs() : QueueAck.BACKOFF;
    }

    /** Gives each item a result, and never fails. */
    private CompletableFuture<Void> send(Map<Target, List<Item>> targets, boolean isCaughtUp) {
        List<CompletableFuture<?>> parts = new ArrayList<>();
        Map<Target, List<Item>> unknown = new LinkedHashMap<>();
        Map<Integer, List<Item>> remote = new TreeMap<>();
        MetadataImage image = shared.metadata().image();
        targets.forEach((target, items) -> {
            QueueImage queue = image.queues().get(target.queueId());
            TopicImage topic = queue == null ? null : image.topic(queue.topicId());
            if (queue == null
                    || topic == null
                    || target.partition() >= topic.partitions().size()) {
                unknown.put(target, items);
                return;
            }
            switch (route(queue, new PartitionId(topic.name(), target.partition()))) {
                case PartitionRouter.Target.Local(PartitionReplica replica) -> parts.add(apply(replica, queue, items));
                case PartitionRouter.Target.Remote other when request.getNoForward() -> fail(items, other.notLeader());
                case PartitionRouter.Target.Remote other ->
                    remote.computeIfAbsent(other.leader().leaderId(), _ -> new ArrayList<>())
                            .addAll(items);
                case PartitionRouter.Target.Unavailable(Failure failure) -> fail(items, failure);
            }
        });
        remote.forEach((leaderId, items) -> parts.add(forward(leaderId, items)));
        if (!unknown.isEmpty()) {
            parts.add(orFail(
                    unknown.values().stream().flatMap(List::stream).toList(),
                    isCaughtUp
                            ? Futures.failed(deleted())
                            : shared.resolver().catchUp().thenCompose(_ -> send(unknown, true))));
        }
        return Futures.allDone(parts);
    }

    private PartitionRouter.Target route(QueueImage queue, PartitionId partition) {
        Failure denial = queue.group().equals(request.getGroup())
                ? access.denialOfUnnamed(AclOperation.READ, Resource.topic(partition.topic()), "the receipt's topic")
                : Receipts.malformed().failure();
        return denial == null ? shared.route(queue, partition) : new PartitionRouter.Target.Unavailable(denial);
    }

    private CompletableFuture<?> apply(PartitionReplica replica, QueueImage queue, List<Item> requested) {
        List<Item> items = new ArrayList<>(requested.size());
        for (Item item : requested) {
            if (item.ack().type() != QueueAck.Type.RENEW || allowsRenew()) {
                items.add(item);
            } else {
                results[item.index()] = failed(Failures.invalid(
                        "the group does not allow renewing locks; set its option share.renew.acknowledge.enable=true"));
            }
        }
        var queueRequest = QueueRequest.acknowledge(
                queue.id(),
                StateQuota.of(shared.quotas(), access.context()).caller("", false),
                items.stream().map(Item::ack).toList());
        return orFail(
                items,
                shared.within(
                                timeoutNanos.getAsLong(),
                                PartitionQueues.of(replica).acknowledgeAndAcquire(queueRequest))
                        .thenAccept(result -> {
                            onLock(result.lockMs());
                            for (int i = 0; i < items.size(); i++) {
                                Failure failure = result.ackFailures().get(i);
                                results[items.get(i).index()] =
                                        failure == null ? AcknowledgeResult.getDefaultInstance() : failed(failure);
                            }
                        }));
    }

    private void onLock(int reportedMs) {
        if (reportedMs > 0) {
            lockMs.updateAndGet(ms -> ms == 0 ? reportedMs : Math.min(ms, reportedMs));
        }
    }

    private boolean allowsRenew() {
        return ShareOptions.get(shared.metadata().image(), request.getGroup(), QueueKeys.RENEW_ENABLE);
    }

    private CompletableFuture<?> forward(int leaderId, List<Item> items) {
        AcknowledgeRequest.Builder part =
                AcknowledgeRequest.newBuilder().setGroup(request.getGroup()).setNoForward(true);
        items.forEach(item -> part.addAcknowledgements(request.getAcknowledgements(item.index())));
        return orFail(
                items,
                shared.peers()
                        .acknowledge(access.context(), leaderId, part.build(), timeoutNanos.getAsLong())
                        .thenAccept(response -> {
                            onLock(response.getLockMs());
                            for (int i = 0; i < items.size(); i++) {
                                results[items.get(i).index()] = response.getResults(i);
                            }
                        }));
    }

    private CompletableFuture<?> orFail(List<Item> items, CompletableFuture<?> part) {
        return part.exceptionally(thrown -> {
            fail(items, Futures.failure(thrown));
            return null;
        });
    }

    private void fail(List<Item> items, Failure failure) {
        // This broker has known the queue, so it cannot be ahead of its metadata.
        boolean isDeleted =
                failure.reason() == ErrorReason.UNKNOWN_GROUP || failure.reason() == ErrorReason.UNKNOWN_TOPIC;
        AcknowledgeResult result = failed(isDeleted ? deleted() : failure);
        items.forEach(item -> results[item.index()] = result);
    }

    private AcknowledgeResult failed(Failure failure) {
        return AcknowledgeResult.newBuilder()
                .setError(CommonMessages.toPartitionError(failure))
                .build();
    }

    private static Failure deleted() {
        return Failure.of(ErrorReason.INVALID_RECEIPT, "the receipt's queue or topic was deleted; discard the receipt");
    }
}
