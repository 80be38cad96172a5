package dev.balsa.client.producer;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.AttemptTimeout;
import dev.balsa.client.net.BrokerChannels;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.producer.BatchOutcome.Result;
import dev.balsa.client.producer.SentRequest.Slot;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.TimestampType;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends batches to one broker over one stream and tracks the in-flight requests. Never blocks, so a dead or frozen
 * broker does not delay the others. Confined to the sender thread.
 */
final class BrokerSender implements ProduceStream.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerSender.class);

    /** Bounds of the target request size; larger requests cost more than they save. */
    private static final int MAX_TARGET_BYTES = 512 << 10;

    private static final int MIN_TARGET_BYTES = 64 << 10;

    /** Per request. The broker's deduplication window covers this many for every in-flight request. */
    private static final int MAX_BATCHES_PER_PARTITION = 4;

    /** Lower bound on the time that a request counts toward the in-flight limit. */
    private static final long MIN_STALL_MS = 100;

    private static final long MAX_STALL_MS = 1_000;
    private static final int MAX_DOUBLINGS = 5;
    /** Weight of the latest sample in the moving average of response latency. */
    private static final double EWMA_WEIGHT = 0.125;

    private final String endpoint;
    private final BrokerChannels channels;
    private final Inbox inbox;
    private final SenderContext context;
    private final Deque<PartitionSender> queue = new ArrayDeque<>();
    private final Map<Long, SentRequest> requests = new LinkedHashMap<>();
    private final Set<PartitionSender> owners = new LinkedHashSet<>();
    private final Set<PartitionSender> awaitingBudget = new LinkedHashSet<>();
    private final RetryBudget retryBudget;
    private final AttemptTimeout attemptTimeout = new AttemptTimeout();

    private @Nullable ProduceStream stream;
    private boolean firstMessage;
    private long nextCorrelationId;
    private int failures;
    private long retryAtMs;
    private long lastActivityMs;
    private double averageLatencyMs;
    /** When the oldest request got its turn. On a slow link, it has waited behind the earlier ones until then. */
    private long oldestSinceMs;

    BrokerSender(String endpoint, BrokerChannels channels, Inbox inbox, SenderContext context) {
        this.endpoint = endpoint;
        this.channels = channels;
        this.inbox = inbox;
        this.context = context;
        this.retryBudget = new RetryBudget(context.clock().nowMs());
    }

    /** The partition must already have recorded that it is queued here. */
    void enqueue(PartitionSender partition) {
        if (queue.isEmpty() && requests.isEmpty()) {
            lastActivityMs = context.clock().nowMs();
        }
        queue.addLast(partition);
    }

    /** Calls {@link PartitionSender#onRetryAllowed} once the retry budget has served all earlier partitions. */
    void awaitRetryBudget(PartitionSender partition) {
        awaitingBudget.add(partition);
    }

    /** Sends as many requests as the limits allow. Returns the next wakeup time. */
    long sendPending(long nowMs) {
        while (!awaitingBudget.isEmpty()) {
            PartitionSender first = awaitingBudget.iterator().next();
            if (!first.needsRetryBudget()) {
                awaitingBudget.remove(first);
            } else if (retryBudget.tryAcquire(nowMs)) {
                awaitingBudget.remove(first);
                first.onRetryAllowed(nowMs);
            } else {
                break;
            }
        }
        long wakeupMs = sendQueued(nowMs);
        return awaitingBudget.isEmpty() ? wakeupMs : Math.min(wakeupMs, retryBudget.availableAtMs());
    }

    private long sendQueued(long nowMs) {
        while (!queue.isEmpty()) {
            if (countInFlight(nowMs) >= context.settings().maxInFlight()) {
                return nextStallMs(nowMs);
            }
            if (stream != null
                    && (stream.isRetired()
                            || !stream.route().equals(channels.network().route(endpoint)))) {
                if (!requests.values().stream().allMatch(SentRequest::isDone)) {
                    // Batches on a second stream could overtake these.
                    break;
                }
                stream.cancel("the route has changed");
                stream = null;
            }
            if (stream == null) {
                if (nowMs < retryAtMs) {
                    return retryAtMs;
                }
                open(nowMs);
            }
            if (stream == null || !stream.isReady()) {
                break;
            }
            sendOne(stream, nowMs);
        }
        return Long.MAX_VALUE;
    }

    /**
     * Counts the requests that apply toward the in-flight limit. The limit is backpressure that lets batches grow;
     * without it, many partitions would flood the broker with tiny ones. A request stops counting after twice the
     * average latency, so that one partition without a quorum cannot block the rest. A shorter cutoff would send an
     * overloaded broker ever more and smaller batches.
     */
    private int countInFlight(long nowMs) {
        int count = 0;
        long stallThresholdMs = stallThresholdMs();
        for (SentRequest request : requests.values()) {
            count += !request.isDone() && nowMs - request.sentAtMs() < stallThresholdMs ? 1 : 0;
        }
        return count;
    }

    private long nextStallMs(long nowMs) {
        long stallThresholdMs = stallThresholdMs();
        for (SentRequest request : requests.values()) {
            if (!request.isDone() && nowMs - request.sentAtMs() < stallThresholdMs) {
                return request.sentAtMs() + stallThresholdMs;
            }
        }
        return nowMs;
    }

    private long stallThresholdMs() {
        return Math.max(MIN_STALL_MS, Math.min((long) (2 * averageLatencyMs), MAX_STALL_MS));
    }

    private void open(long nowMs) {
        ClientNetwork.Route route = channels.network().route(endpoint);
        try {
            stream = ProduceStream.open(route, channels.get(route.endpoint()), inbox, this);
        } catch (IllegalArgumentException e) {
            onUnreachable(BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "cannot connect: " + e.getMessage()), nowMs);
            return;
        }
        lastActivityMs = nowMs;
        firstMessage = true;
    }

    private void sendOne(ProduceStream target, long nowMs) {
        int targetBytes =
                Math.min(MAX_TARGET_BYTES, target.connection().window().bytes() / 2);
        List<Slot> slots = drainBatches(Math.max(MIN_TARGET_BYTES, targetBytes), nowMs);
        if (slots.isEmpty()) {
            return;
        }
        ProduceStreamRequest.Builder message = ProduceStreamRequest.newBuilder()
                .setCorrelationId(nextCorrelationId)
                .setAcks(context.settings().acks().toProto())
                .setTransactionalId(context.settings().transactionalId())
                // Slightly below the client timeout, so that the broker's more specific error arrives first.
                .setTimeoutMs((int) Math.max(1, context.settings().requestTimeoutMs() * 9 / 10));
        if (firstMessage) {
            message.setClusterId(context.coordination().clusterId())
                    .setForward(target.route().isForwarded());
            firstMessage = false;
        }
        if (requests.isEmpty()) {
            lastActivityMs = nowMs;
        }
        SentRequest request = new SentRequest(target, nowMs, slots);
        requests.put(nextCorrelationId, request);
        nextCorrelationId++;
        for (Slot slot : slots) {
            context.metrics().recordSend(slot.batch(), nowMs);
            message.addWrites(write(slot));
            owners.add(slot.owner());
            slot.owner().onSent(slot.batch(), request, this);
        }
        context.metrics().recordRequest(request.sizeBytes());
        target.send(message.build());
        for (Slot slot : slots) {
            slot.owner().evaluate(nowMs);
        }
    }

    /**
     * Takes one batch from each queued partition up to the target size, then fills up with further full batches. This
     * saves requests and keeps more data in flight when disks are slow.
     */
    private List<Slot> drainBatches(int targetBytes, long nowMs) {
        List<Slot> slots = new ArrayList<>();
        int sizeBytes = 0;
        for (int rest = queue.size(); rest > 0 && sizeBytes < targetBytes; rest--) {
            PartitionSender partition = queue.removeFirst();
            if (!partition.leaveQueue(this)) {
                continue;
            }
            if (partition.target(nowMs) != this) {
                partition.evaluate(nowMs);
                continue;
            }
            sizeBytes = add(partition, partition.takeNext(), slots, sizeBytes, nowMs);
        }
        List<Slot> firsts = List.copyOf(slots);
        for (int batches = 1; batches < MAX_BATCHES_PER_PARTITION; batches++) {
            for (Slot first : firsts) {
                if (sizeBytes < targetBytes) {
                    sizeBytes = add(first.owner(), first.owner().takeAnotherFull(), slots, sizeBytes, nowMs);
                }
            }
        }
        return slots;
    }

    /**
     * @return the new request size, or {@code Integer.MAX_VALUE} if the batch does not fit, which closes the request
     */
    private int add(PartitionSender owner, @Nullable ProducerBatch batch, List<Slot> slots, int sizeBytes, long nowMs) {
        if (batch == null) {
            return sizeBytes;
        }
        if (!slots.isEmpty()
                && sizeBytes + batch.sizeBytes() > context.settings().maxRequestBytes()) {
            owner.putBack(batch);
            owner.evaluate(nowMs);
            return Integer.MAX_VALUE;
        }
        slots.add(new Slot(owner, batch));
        return sizeBytes + batch.sizeBytes();
    }

    private static PartitionWrite write(Slot slot) {
        TopicPartition partition = slot.owner().partition();
        return PartitionWrite.newBuilder()
                .setTarget(PartitionMessages.toProto(partition))
                // Zero-copy is safe: batch bytes are immutable, and restamping copies them.
                .setEncodedBatch(UnsafeByteOperations.unsafeWrap(slot.batch().bytes()))
                .setResume(slot.owner().takeResume())
                .build();
    }

    @Override
    public void onResponse(ProduceStream from, ProduceStreamResponse response) {
        long nowMs = context.clock().nowMs();
        SentRequest request = from == stream ? requests.get(response.getCorrelationId()) : null;
        lastActivityMs = from == stream ? nowMs : lastActivityMs;
        if (request == null) {
            return;
        }
        failures = 0;
        List<@Nullable Slot> slots = new ArrayList<>(response.getResultsCount());
        for (IndexedWriteResult indexed : response.getResultsList()) {
            slots.add(request.take(indexed.getWriteIndex()));
            if (from.route().isForwarded() && indexed.getResult().hasError()) {
                BrokerFailure failure = BrokerFailure.of(indexed.getResult().getError());
                channels.network().onFailure(from.route(), failure);
            }
        }
        // Update metrics before completing batches, since a waiting thread may read them immediately.
        if (request.isDone()) {
            long elapsedMs = nowMs - request.sentAtMs();
            averageLatencyMs += EWMA_WEIGHT * (Math.min(elapsedMs, MAX_STALL_MS) - averageLatencyMs);
            attemptTimeout.onResponse(elapsedMs, nowMs);
            context.metrics().recordResponse(elapsedMs);
            request.onCompleted(nowMs);
            if (request == oldestRequest()) {
                oldestSinceMs = nowMs;
            }
            requests.remove(response.getCorrelationId());
        }
        for (int i = 0; i < slots.size(); i++) {
            Slot slot = slots.get(i);
            // A failed batch requeues its successors, which may be in this same request.
            if (slot != null && slot.batch().sentIn() == request) {
                onResponse(slot, response.getResults(i).getResult(), nowMs);
            }
        }
    }

    private void onResponse(Slot slot, PartitionWriteResult result, long nowMs) {
        if (result.hasAppended() || result.getError().getReason().equals(ErrorReason.NOT_LEADER.name())) {
            retryBudget.onServed(slot.owner().lastFailure() != null);
        }
        switch (result.getOutcomeCase()) {
            case APPENDED -> slot.owner().onAcknowledged(slot.batch(), toResult(result.getAppended()), nowMs);
            case ERROR -> slot.owner().onFailure(slot.batch(), BrokerFailure.of(result.getError()), nowMs);
            case OUTCOME_NOT_SET ->
                slot.owner()
                        .onFailure(
                                slot.batch(),
                                BrokerFailure.ofClient(
                                        Status.Code.INTERNAL, "the broker's response contains no result"),
                                nowMs);
        }
    }

    private static Result.Written toResult(Appended appended) {
        return new Result.Written(
                appended.getBaseOffset(),
                appended.getTimestampType() == TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME
                        ? appended.getAppendTimeMs()
                        : -1,
                appended.getLeaderEpoch(),
                Acks.of(appended.getReached()),
                appended.getDuplicate());
    }

    @Override
    public void onClosed(ProduceStream source, BrokerFailure failure) {
        if (source != stream) {
            return;
        }
        long nowMs = context.clock().nowMs();
        if (failure.isAuthentication()) {
            // The refresh fails the producer if the other brokers reject it too.
            context.refresher().requestUpdate(nowMs);
        }
        reset(failure, nowMs);
        if (FailureAction.of(failure, context.settings().idempotent()) == FailureAction.FATAL) {
            context.coordination().onFatalError(failure);
        }
    }

    private void reset(BrokerFailure failure, long nowMs) {
        ProduceStream old = stream;
        stream = null;
        abandonRequests();
        List<PartitionSender> affected = List.copyOf(owners);
        owners.clear();
        if (old != null) {
            channels.network().onFailure(old.route(), failure);
            onUnreachable(failure, nowMs);
            affected.forEach(partition -> partition.onStreamClosed(old, failure, nowMs));
        }
    }

    private void onUnreachable(BrokerFailure failure, long nowMs) {
        failures++;
        LOG.debug("Produce stream to {} failed: {} {}", endpoint, failure.reasonName(), failure.message());
        retryAtMs = nowMs + context.reconnectBackoff().delayMs(failures);
        context.refresher().deprioritize(endpoint, nowMs);
        List<PartitionSender> waiting = List.copyOf(queue);
        queue.clear();
        for (PartitionSender partition : waiting) {
            if (partition.leaveQueue(this)) {
                partition.onBrokerUnreachable(failure, nowMs);
            }
        }
    }

    /** Refreshes metadata if the broker is slow to respond, and aborts the stream when a request times out. */
    void checkTimeouts(long nowMs) {
        owners.removeIf(partition -> !partition.hasWork());
        int before = requests.size();
        requests.values().removeIf(SentRequest::isDone);
        context.metrics().recordAbandoned(before - requests.size());
        if (stream == null || (requests.isEmpty() && queue.isEmpty())) {
            return;
        }
        Connection connection = stream.connection();
        SentRequest oldest = oldestRequest();
        long oldestBytes = oldest == null ? 0 : oldest.sizeBytes();
        long silentMs = nowMs - lastActivityMs;
        if (silentMs >= Connection.OVERDUE_MS) {
            connection.onOverdue(oldestBytes);
            context.refresher().deprioritize(connection.endpoint(), nowMs);
            context.refresher().deprioritize(endpoint, nowMs);
            context.refresher().requestUpdate(nowMs);
        }
        if (silentMs >= 2 * Connection.OVERDUE_MS && owners.stream().anyMatch(PartitionSender::hasStaleInFlight)) {
            // The broker leads in a new epoch but ignores this stream: the connection is half-open after a reboot.
            abortStream("no response from " + endpoint + ", which leads in a new term", nowMs);
            return;
        }
        if (isStuck(connection, silentMs - connection.uploadTimeMs(oldestBytes))) {
            String cause = "no response from the broker behind " + connection.endpoint();
            stream.cancel(cause);
            reset(BrokerFailure.ofClient(Status.Code.UNAVAILABLE, cause), nowMs);
            return;
        }
        long sinceMs = oldest == null ? lastActivityMs : Math.max(oldest.sentAtMs(), oldestSinceMs);
        long timeoutMs = context.settings().requestTimeoutMs();
        if (nowMs - sinceMs >= timeoutMs + connection.uploadTimeMs(oldestBytes)) {
            connection.onTimeout();
            abortStream("no response from " + endpoint + " within " + timeoutMs + " ms", nowMs);
        }
    }

    /** A cancelled stream cannot show that its broker was only slow, so every second failure doubles the time. */
    private boolean isStuck(Connection connection, long silentMs) {
        return context.settings().idempotent()
                && silentMs >= attemptTimeout.timeoutMs(lastActivityMs) << Math.min(failures / 2, MAX_DOUBLINGS)
                && connection.isResponsiveProxy();
    }

    private @Nullable SentRequest oldestRequest() {
        return requests.isEmpty() ? null : requests.values().iterator().next();
    }

    private void abortStream(String cause, long nowMs) {
        ProduceStream silent = stream;
        if (silent == null) {
            return;
        }
        silent.cancel(cause);
        silent.connection().reconnect();
        reset(BrokerFailure.ofClient(Status.Code.DEADLINE_EXCEEDED, cause), nowMs);
    }

    private void abandonRequests() {
        context.metrics().recordAbandoned(requests.size());
        requests.clear();
    }

    /** Cancels the stream and abandons its in-flight requests. */
    void close() {
        if (stream != null) {
            stream.cancel("the producer is closed");
            stream = null;
        }
        abandonRequests();
        owners.clear();
        queue.clear();
        awaitingBudget.clear();
    }
}
