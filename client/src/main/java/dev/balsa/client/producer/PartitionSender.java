package dev.balsa.client.producer;

import dev.balsa.client.BalsaException;
import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Leader;
import dev.balsa.client.producer.BatchOutcome.Result;
import dev.balsa.client.producer.ProducerIdentities.Identity;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one partition's batches in order and handles their retries. Confined to the sender thread.
 *
 * <p>When a batch fails, it and all later in-flight batches are requeued at the front, and the next write sets {@code
 * resume}. No batch can therefore overtake a failed one, and sequence numbers stay in order.
 */
final class PartitionSender {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionSender.class);

    /** Consecutive leader hints to follow before backing off. */
    private static final int MAX_REDIRECTS = 3;

    private final TopicPartition partition;
    private final SenderContext context;
    private final BatchSequence sequence;
    private final BatchQueue queue;
    private final Deque<ProducerBatch> inFlight = new ArrayDeque<>();

    private @Nullable BrokerSender queuedAt;
    private @Nullable BrokerSender sentTo;
    private String topicId = "";
    private int sentEpoch;
    private boolean resume;
    private int failures;
    private int redirects;
    private long backoffUntilMs;
    private int backoffEpoch;
    private boolean seekingLeader;
    private boolean isLeaderOverloaded;
    private long timerAtMs = Long.MAX_VALUE;
    private @Nullable BrokerFailure lastFailure;

    PartitionSender(PartitionBuffer buffer, SenderContext context) {
        this.partition = buffer.partition();
        this.context = context;
        this.queue =
                new BatchQueue(buffer, context, () -> evaluate(context.clock().nowMs()));
        this.sequence = new BatchSequence(context.settings().idempotent());
    }

    TopicPartition partition() {
        return partition;
    }

    boolean hasWork() {
        return !inFlight.isEmpty() || !queue.isEmpty();
    }

    /** Returns the append time of the oldest unsent record, or {@code Long.MAX_VALUE}. */
    long unsentSinceMs() {
        return queue.unsentSinceMs();
    }

    /** Enqueues this partition with its leader's sender if a batch is ready. */
    void evaluate(long nowMs) {
        if (!hasWork()) {
            return;
        }
        context.coordination().activate(this);
        followTopicId();
        followLeader();
        setTimer(queue.prepare(nowMs, inFlight.isEmpty()));
        BrokerSender target = target(nowMs);
        if (target != null && queuedAt != target) {
            queuedAt = target;
            target.enqueue(this);
        }
    }

    /** Returns the broker to send to now. Otherwise arranges to be evaluated again and returns null. */
    @Nullable
    BrokerSender target(long nowMs) {
        if (queue.isEmpty()) {
            return null;
        }
        Leader leader = context.metadata().leader(partition);
        if (leader == null) {
            context.refresher().requestUpdate(nowMs);
            context.coordination().awaitLeader(this);
            return null;
        }
        if (nowMs < backoffUntilMs && leader.epoch() <= backoffEpoch) {
            setTimer(backoffUntilMs);
            if (seekingLeader) {
                context.refresher().requestUpdate(nowMs);
                context.coordination().awaitLeader(this);
            }
            return null;
        }
        BrokerSender broker = context.coordination().broker(leader.endpoint());
        if (needsRetryBudget()) {
            broker.awaitRetryBudget(this);
            return null;
        }
        if (!inFlight.isEmpty() && sentTo != broker) {
            // Sending to two brokers concurrently could reorder batches.
            return null;
        }
        ProducerBatch oldest = inFlight.peekFirst();
        if (oldest != null && oldest.isDone()) {
            // The oldest batch has expired, so the connection may be dead. Another batch on it would also end with an
            // unknown outcome.
            return null;
        }
        if (inFlightRequests() >= context.settings().maxInFlight() || !hasIdentity()) {
            return null;
        }
        long dueMs = queue.dueMs(nowMs, inFlight.isEmpty());
        if (dueMs > nowMs) {
            setTimer(dueMs);
            return null;
        }
        return broker;
    }

    /** Whether the next write repeats one for which its leader had no capacity. A new leader is tried at once. */
    boolean needsRetryBudget() {
        if (!isLeaderOverloaded || queue.isEmpty()) {
            return false;
        }
        Leader leader = context.metadata().leader(partition);
        return leader != null && leader.epoch() <= backoffEpoch;
    }

    void onRetryAllowed(long nowMs) {
        isLeaderOverloaded = false;
        evaluate(nowMs);
    }

    /**
     * Follows a topic that has been deleted and created again. Batches go to the new topic, as in Kafka, and fail at
     * once if it lacks this partition.
     */
    void followTopicId() {
        String current = context.metadata().topicId(partition.topic());
        if (current.isEmpty() || current.equals(topicId)) {
            return;
        }
        boolean recreated = !topicId.isEmpty();
        topicId = current;
        int count = context.metadata().partitionCount(partition.topic());
        if (!recreated && partition.partition() < count) {
            return;
        }
        // Leader epochs restart with the topic.
        sentEpoch = 0;
        backoffEpoch = 0;
        String message = "topic " + partition.topic() + " was deleted and created again, with " + count + " partitions";
        BrokerFailure failure =
                new BrokerFailure(Reason.REASON_UNKNOWN_TOPIC, Status.Code.NOT_FOUND, message, true, null, 0);
        if (partition.partition() >= count) {
            abort(failure::toException);
        }
    }

    /**
     * Resends in-flight batches immediately after a leader change, since the old leader may be frozen. Without
     * idempotence this could create duplicates, so the responses are awaited instead.
     */
    private void followLeader() {
        Leader leader = context.metadata().leader(partition);
        if (leader == null || !context.settings().idempotent() || !hasStaleInFlight()) {
            return;
        }
        if (sentTo != context.coordination().broker(leader.endpoint())) {
            requeueInFlight();
        }
    }

    /** Returns whether batches are in flight to a leader of an older epoch. */
    boolean hasStaleInFlight() {
        Leader leader = context.metadata().leader(partition);
        return !inFlight.isEmpty() && leader != null && leader.epoch() > sentEpoch;
    }

    private boolean hasIdentity() {
        Identity transaction = context.coordination().transaction();
        if (transaction != null) {
            sequence.joinTransaction(transaction);
        }
        if (!sequence.needsIdentity()) {
            return true;
        }
        Identity identity = context.identities().get(sequence.exhaustedIdentity());
        if (identity == null) {
            context.coordination().awaitIdentity(this);
            return false;
        }
        sequence.reset(identity, queue.ready());
        return true;
    }

    private void setTimer(long atMs) {
        if (atMs < timerAtMs) {
            timerAtMs = atMs;
            context.timers().set(this, atMs);
        }
    }

    void onTimer(long atMs) {
        if (atMs >= timerAtMs) {
            timerAtMs = Long.MAX_VALUE;
        }
    }

    /** Leaves the broker's queue. Returns false if the queue entry is stale. */
    boolean leaveQueue(BrokerSender broker) {
        if (queuedAt != broker) {
            return false;
        }
        queuedAt = null;
        return true;
    }

    /** Removes the next batch, closed and with its sequence assigned; null if there is none. */
    @Nullable
    ProducerBatch takeNext() {
        return queue.take(sequence);
    }

    /**
     * Takes another full batch for the same request, or returns null. Requires idempotence: batches following one with
     * an unknown outcome are resent with it and would be duplicated.
     */
    @Nullable
    ProducerBatch takeAnotherFull() {
        return context.settings().idempotent() && queue.hasFull() ? queue.take(sequence) : null;
    }

    /** Requeues a batch that did not fit in the request. */
    void putBack(ProducerBatch batch) {
        queue.addFirst(batch);
    }

    /** Returns and clears the flag that makes the broker accept this partition again after a failure. */
    boolean takeResume() {
        boolean wasSet = resume;
        resume = false;
        return wasSet;
    }

    void onSent(ProducerBatch batch, SentRequest request, BrokerSender broker) {
        Leader leader = context.metadata().leader(partition);
        sentTo = broker;
        sentEpoch = leader == null ? 0 : leader.epoch();
        batch.sentIn(request);
        inFlight.addLast(batch);
    }

    void onAcknowledged(ProducerBatch batch, Result.Written response, long nowMs) {
        batch.written(response);
        batch.sentIn(null);
        failures = 0;
        redirects = 0;
        lastFailure = null;
        sequence.onAcknowledged();
        context.stalls().onProgress(partition, nowMs);
        // Complete batches in send order, even if the broker responds out of order.
        for (ProducerBatch first = inFlight.peekFirst(); first != null; first = inFlight.peekFirst()) {
            Result.Written done = first.written();
            if (done == null) {
                break;
            }
            inFlight.pollFirst();
            complete(first, done);
        }
        evaluate(nowMs);
    }

    /** Returns the last failure, or null after a success. */
    @Nullable
    BrokerFailure lastFailure() {
        return lastFailure;
    }

    void onFailure(ProducerBatch batch, BrokerFailure failure, long nowMs) {
        lastFailure = failure;
        requeueFrom(batch, !failure.definitelyNotWritten());
        batch.countFailure();
        if (batch.isDone()) {
            // The batch expired in flight and was reported as failed, so it must not be resent.
            drop(batch);
        } else if (isAtMostOnce() && batch.isOutcomeUnknown()) {
            backOff(failure, sentEpoch, nowMs);
        } else {
            handleFailure(batch, failure, nowMs);
        }
        if (isAtMostOnce()) {
            failAmbiguous(failure);
        }
        evaluate(nowMs);
    }

    /** With acks=0 a retry cannot be deduplicated, so delivery is at most once. */
    private boolean isAtMostOnce() {
        return context.settings().acks() == Acks.NONE;
    }

    /** Fails the queued batches whose outcome is unknown. */
    private void failAmbiguous(BrokerFailure failure) {
        for (ProducerBatch ambiguous : queue.ready()) {
            if (ambiguous.isOutcomeUnknown()) {
                fail(ambiguous, failure);
            }
        }
    }

    private void handleFailure(ProducerBatch batch, BrokerFailure failure, long nowMs) {
        FailureAction action = context.settings().transactional()
                ? FailureAction.inTransaction(failure)
                : FailureAction.of(failure, context.settings().idempotent());
        switch (action) {
            case RETRY -> retry(batch, failure, nowMs);
            case SPLIT -> split(batch, failure);
            case BUMP_EPOCH -> bumpEpoch(batch, failure);
            case FAIL -> fail(batch, failure);
            case FATAL -> context.coordination().onFatalError(failure);
        }
    }

    private void retry(ProducerBatch batch, BrokerFailure failure, long nowMs) {
        if (batch.failures() > context.settings().retries()) {
            fail(batch, failure);
            return;
        }
        int triedEpoch = sentEpoch;
        Leader hint = failure.hint();
        if (hint != null) {
            context.metadata().updateLeader(partition, hint);
        }
        Leader leader = context.metadata().leader(partition);
        boolean leaderChanged = leader != null && leader.epoch() > triedEpoch;
        if (leaderChanged && redirects < MAX_REDIRECTS) {
            redirects++;
            backoffUntilMs = 0;
            return;
        }
        backOff(failure, leaderChanged && leader != null ? leader.epoch() : triedEpoch, nowMs);
    }

    private void backOff(BrokerFailure failure, int epoch, long nowMs) {
        failures++;
        redirects = 0;
        long backoffMs = Math.max(failure.retryAfterMs(), context.backoff().delayMs(failures));
        LOG.debug(
                "Retrying {} in {} ms or after a leader change: {} {}",
                partition,
                backoffMs,
                failure.reasonName(),
                failure.message());
        backoffUntilMs = nowMs + backoffMs;
        backoffEpoch = epoch;
        isLeaderOverloaded = RetryBudget.isOverload(failure);
        seekingLeader = failure.reason() != Reason.REASON_STREAM_PARTITION_FAILED
                && failure.reason() != Reason.REASON_THROTTLED
                && failure.reason() != Reason.REASON_DISK_FULL;
    }

    /** Handles the loss of a stream, which leaves the outcome of its batches unknown. */
    void onStreamClosed(ProduceStream stream, BrokerFailure failure, long nowMs) {
        if (!hasInFlightOn(stream)) {
            return;
        }
        lastFailure = failure;
        List<ProducerBatch> lost = List.copyOf(inFlight);
        requeueInFlight();
        for (ProducerBatch batch : lost) {
            batch.countFailure();
            if (!batch.isDone() && batch.failures() > context.settings().retries()) {
                fail(batch, failure);
            }
        }
        if (isAtMostOnce()) {
            failAmbiguous(failure);
        }
        backOff(failure, sentEpoch, nowMs);
        evaluate(nowMs);
    }

    /** Backs off until the delay passes or the leader changes. */
    void onBrokerUnreachable(BrokerFailure failure, long nowMs) {
        lastFailure = failure;
        Leader leader = context.metadata().leader(partition);
        backOff(failure, leader == null ? 0 : leader.epoch(), nowMs);
        evaluate(nowMs);
    }

    /** Requeues all in-flight batches with an unknown outcome, dropping those that have expired. */
    private void requeueInFlight() {
        ProducerBatch first = inFlight.peekFirst();
        if (first != null) {
            requeueFrom(first, true);
            queue.ready().stream().filter(ProducerBatch::isDone).forEach(this::drop);
        }
    }

    /** Moves an in-flight batch and its successors to the front of the queue. */
    private void requeueFrom(ProducerBatch batch, boolean outcomeUnknown) {
        resume = true;
        while (inFlight.contains(batch)) {
            ProducerBatch last = inFlight.removeLast();
            SentRequest request = last.sentIn();
            if (request != null) {
                request.detach(last);
                last.sentIn(null);
            }
            if (outcomeUnknown) {
                // Later batches may have been appended along with it.
                last.markOutcomeUnknown();
            }
            queue.addFirst(last);
        }
    }

    private void split(ProducerBatch batch, BrokerFailure failure) {
        if (batch.recordCount() < 2) {
            fail(batch, failure);
            return;
        }
        List<ProducerBatch> parts = BatchSplitter.split(batch, context.compressor());
        if (parts.isEmpty()) {
            fail(batch, failure);
            return;
        }
        LOG.info("Splitting an oversized batch of {} records for {}", batch.recordCount(), partition);
        queue.remove(batch);
        queue.addFirst(parts.get(1));
        queue.addFirst(parts.get(0));
        context.metrics().recordSplit();
        context.accumulator().onSplit(batch.outcome(), parts);
    }

    /**
     * Recovers from a sequence mismatch, caused by an abandoned batch or by lost producer state on the broker. A
     * delayed copy could still be appended before the new epoch fences it, so batches with an unknown outcome are
     * failed rather than risk duplicates.
     */
    private void bumpEpoch(ProducerBatch batch, BrokerFailure failure) {
        failAmbiguous(failure);
        if (sequence.isBumpLimitReached() && !batch.isDone()) {
            fail(batch, failure);
        }
        LOG.warn("Bumping the producer epoch for {}: {} {}", partition, failure.reasonName(), failure.message());
        sequence.bumpEpoch(queue.ready());
    }

    private void fail(ProducerBatch batch, BrokerFailure failure) {
        boolean notWritten = !batch.isOutcomeUnknown();
        drop(batch);
        complete(batch, new Result.Failed(failure.toException(notWritten)));
    }

    /** Removes a batch from the queue and closes the sequence gap if that is safe. */
    private void drop(ProducerBatch batch) {
        List<ProducerBatch> following = queue.after(batch);
        queue.remove(batch);
        queue.publishOldestUnsent();
        sequence.onDropped(batch, following);
    }

    private void complete(ProducerBatch batch, Result result) {
        if (!batch.isDone() && result instanceof Result.Failed failed) {
            context.metrics().recordErrors(batch.recordCount());
            context.coordination().onBatchFailed(failed.failure());
        } else if (!batch.isDone() && result instanceof Result.Written written && written.duplicate()) {
            context.metrics().recordDuplicates(batch.recordCount());
        }
        batch.complete(result, context.budget());
        context.accumulator().onComplete(batch);
    }

    /** Reports a batch that has failed, or has waited for longer than it lingers. */
    void reportStall(long nowMs) {
        ProducerBatch oldest = inFlight.peekFirst();
        long sinceMs = oldest == null ? queue.unsentSinceMs() : oldest.createdAtMs();
        if (lastFailure != null
                || nowMs - Connection.OVERDUE_MS - context.settings().lingerMs() > sinceMs) {
            Leader leader = context.metadata().leader(partition);
            context.stalls().onStalled(partition, leader == null ? null : leader.endpoint(), cause(), nowMs);
        }
    }

    /** Fails the batches that have exceeded {@code delivery.timeout.ms}. */
    void expire(long nowMs) {
        long createdUpToMs = nowMs - context.settings().deliveryTimeoutMs();
        for (ProducerBatch batch : inFlight) {
            if (batch.createdAtMs() > createdUpToMs) {
                break;
            }
            // Keep it in flight: its response determines the next sequence number.
            batch.markOutcomeUnknown();
            if (!batch.isDone()) {
                complete(batch, new Result.Failed(timedOut(batch)));
            }
        }
        for (ProducerBatch first : queue.ready()) {
            if (first.createdAtMs() > createdUpToMs) {
                break;
            }
            drop(first);
            complete(first, new Result.Failed(timedOut(first)));
        }
        for (ProducerBatch first : queue.compressingUpTo(createdUpToMs)) {
            complete(first, new Result.Failed(timedOut(first)));
        }
        for (ProducerBatch first = queue.takeOpen(createdUpToMs);
                first != null;
                first = queue.takeOpen(createdUpToMs)) {
            complete(first, new Result.Failed(timedOut(first)));
        }
        queue.publishOldestUnsent();
    }

    private @Nullable BrokerFailure cause() {
        BrokerFailure cause =
                lastFailure != null ? lastFailure : context.refresher().lastFailure();
        return cause != null ? cause : context.identities().lastFailure();
    }

    private BalsaException timedOut(ProducerBatch batch) {
        BrokerFailure cause = cause();
        String outcome = batch.isOutcomeUnknown() ? "it is unknown whether it was written" : "it was not written";
        return new ClientTimeoutException(
                "no acknowledgement for a batch of " + batch.recordCount() + " records to " + partition + " within "
                        + context.settings().deliveryTimeoutMs() + " ms; " + outcome
                        + (cause == null ? "" : "; last failure: " + cause.reasonName() + ", " + cause.message()),
                !batch.isOutcomeUnknown());
    }

    /** Fails all batches, on close, after a fatal error, or because their transaction cannot commit. */
    void abort(SenderContext.BatchError failure) {
        backoffUntilMs = 0;
        requeueInFlight();
        for (ProducerBatch batch : queue.ready()) {
            queue.remove(batch);
            complete(batch, new Result.Failed(failure.toException(!batch.isOutcomeUnknown())));
        }
        for (ProducerBatch batch : queue.compressingUpTo(Long.MAX_VALUE)) {
            complete(batch, new Result.Failed(failure.toException(true)));
        }
        for (ProducerBatch batch = queue.takeOpen(Long.MAX_VALUE);
                batch != null;
                batch = queue.takeOpen(Long.MAX_VALUE)) {
            complete(batch, new Result.Failed(failure.toException(true)));
        }
    }

    /** Counts the requests that carry the in-flight batches. Batches of one request are adjacent. */
    private int inFlightRequests() {
        int count = 0;
        SentRequest last = null;
        for (ProducerBatch batch : inFlight) {
            SentRequest request = batch.sentIn();
            count += request == last ? 0 : 1;
            last = request;
        }
        return count;
    }

    private boolean hasInFlightOn(ProduceStream stream) {
        for (ProducerBatch batch : inFlight) {
            SentRequest request = batch.sentIn();
            if (request != null && request.stream() == stream) {
                return true;
            }
        }
        return false;
    }
}
