package dev.balsa.client.consumer;

import com.google.protobuf.ByteString;
import dev.balsa.client.BalsaException;
import dev.balsa.client.CorruptRecordException;
import dev.balsa.client.InvalidTopicException;
import dev.balsa.client.IsolationLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.FetchSession.Member;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Connection;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.Timeouts;
import dev.balsa.client.net.TopicNames;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetches records: chooses the broker for each partition and applies the responses. Each partition is in at most one
 * {@link FetchSession}. Confined to the application thread.
 */
final class Fetcher {
    private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);

    /** A follower whose response is this overdue is replaced by the leader. */
    private static final long SLOW_FOLLOWER_MS = 2_000;

    private final ConsumerContext context;
    private final OffsetLookups lookups;
    private final Assignment assigned;
    private final OffsetReset reset;
    private final Executor inbox;
    private final FetchSender sender;

    /** Overdue requests to followers, for which {@link #leaveFollower} is queued. */
    private final Set<InFlightFetch> suspected = new HashSet<>();

    private long metadataChanges;
    private long assignmentChanges;

    /** @param reset the policy for out-of-range positions */
    Fetcher(ConsumerContext context, OffsetLookups lookups, Assignment assigned, OffsetReset reset, Executor inbox) {
        this.context = context;
        this.lookups = lookups;
        this.assigned = assigned;
        this.reset = reset;
        this.inbox = inbox;
        this.sender = new FetchSender(context, assigned, this::onResponse);
    }

    /** Sends due lookups and fetches. Returns the next wakeup time. */
    long step(long nowMs) {
        if (metadataChanges != context.metadata().changes() || assignmentChanges != assigned.changes()) {
            metadataChanges = context.metadata().changes();
            assignmentChanges = assigned.changes();
            sender.countLeaders();
            // The metadata may deny access to an idle partition.
            assigned.all().forEach(assigned::activate);
        }
        long nextMs = Long.MAX_VALUE;
        for (AssignedPartition partition : assigned.active()) {
            if (bindTopic(partition, nowMs) && partition.isPositionDemanded()) {
                startLookup(partition);
            }
        }
        for (InFlightFetch call : sender.inFlight()) {
            nextMs = Math.min(nextMs, checkOverdue(call, nowMs));
        }
        Map<FetchRoute, List<AssignedPartition>> due = new LinkedHashMap<>();
        for (AssignedPartition partition : assigned.active()) {
            BrokerFailure denial =
                    context.metadata().denial(partition.partition().topic());
            if (denial != null) {
                context.refresher().requestUpdate(nowMs);
                partition.fail(denial.toException(true));
            }
            boolean fetchable = !partition.topicId().isEmpty()
                    && partition.isFetchable(context.settings().partitionMaxBytes());
            FetchSession session = partition.session();
            if (session != null && !fetchable && !session.isWaiting()) {
                // A response in flight is kept, or an application that pauses often would never get one.
                session.remove(partition);
            }
            if (session != null || !fetchable) {
                continue;
            }
            Leader leader = context.metadata().leader(partition.partition());
            if (leader == null) {
                context.stalls()
                        .onStalled(
                                partition.partition(), null, context.refresher().lastFailure(), nowMs);
                context.refresher().requestUpdate(nowMs);
            } else if (partition.mayFetchFrom(leader.epoch(), nowMs)) {
                FetchRoute route = context.settings().rack().isEmpty()
                        ? new FetchRoute(leader.endpoint(), false)
                        : partition.replica().route(leader, nowMs);
                due.computeIfAbsent(route, key -> new ArrayList<>()).add(partition);
            } else {
                nextMs = Math.min(nextMs, partition.notBeforeMs());
            }
        }
        sender.send(due, nowMs);
        assigned.deactivateIdle();
        return nextMs;
    }

    /** See {@link FetchSender#close}. */
    void close(UnaryCalls direct, long timeoutMs) {
        sender.close(direct, timeoutMs);
    }

    /** Gives a manually assigned partition the id of its topic. Returns false while that is unknown. */
    private boolean bindTopic(AssignedPartition partition, long nowMs) {
        if (partition.topicId().isEmpty() && partition.failure() == null) {
            String topic = partition.partition().topic();
            partition.bindTopic(context.metadata().topicId(topic));
            if (partition.topicId().isEmpty()) {
                context.stalls()
                        .onStalled(
                                partition.partition(), null, context.refresher().lastFailure(), nowMs);
                try {
                    TopicNames.check(topic);
                    context.refresher().requestUpdate(nowMs);
                } catch (InvalidTopicException e) {
                    partition.fail(e);
                    // No response will wake the event loop, so that the poll can report the failure.
                    inbox.execute(() -> {});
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
        if (call.overdueMs(nowMs) < Connection.OVERDUE_MS) {
            return nowMs + Connection.OVERDUE_MS - call.overdueMs(nowMs);
        }
        if (context.calls().connection(call.route()).isReceiving()) {
            return nowMs + Connection.OVERDUE_MS;
        }
        context.refresher().deprioritize(call.route().endpoint(), nowMs);
        context.refresher().requestUpdate(nowMs);
        FetchSession session = call.session();
        boolean hasFollower = false;
        for (Member member : session.members()) {
            context.stalls().onStalled(member.partition().partition(), call.endpoint(), null, nowMs);
            Leader leader = context.metadata().leader(member.partition().partition());
            if (member.partition().replica().isFollower()) {
                hasFollower = true;
            } else if (leader != null && leader.epoch() > member.leaderEpoch()) {
                session.remove(member.partition());
            }
        }
        if (session.isEmpty()) {
            sender.abandon(call);
        } else if (hasFollower && call.overdueMs(nowMs) >= SLOW_FOLLOWER_MS && suspected.add(call)) {
            // The response may be waiting in the inbox for a busy application.
            inbox.execute(() -> leaveFollower(call));
        }
        return nowMs + Connection.OVERDUE_MS;
    }

    private void leaveFollower(InFlightFetch call) {
        if (!suspected.remove(call)) {
            return;
        }
        for (Member member : call.session().members()) {
            if (member.partition().replica().isFollower()) {
                member.partition().replica().useLeader(context.clock().nowMs());
                call.session().remove(member.partition());
            }
        }
    }

    private void onResponse(InFlightFetch call, Outcome<FetchResult> outcome) {
        suspected.remove(call);
        long nowMs = context.clock().nowMs();
        if (outcome instanceof Outcome.Success<FetchResult> response) {
            onResult(call, response.value(), nowMs);
        } else if (outcome instanceof Outcome.Failed<FetchResult> failed) {
            BrokerFailure failure = failed.failure();
            if (failure.isTransport()) {
                context.refresher().deprioritize(call.route().endpoint(), nowMs);
            }
            // An eviction says nothing about the partitions, so the full request follows at once.
            if (failure.reason() != Reason.REASON_FETCH_SESSION_NOT_FOUND || !call.isIncremental()) {
                call.session().members().forEach(member -> onFailure(call.session(), member, failure, nowMs));
            }
            call.session().end();
        }
    }

    private void onResult(InFlightFetch call, FetchResult result, long nowMs) {
        FetchSession session = call.session();
        long sizeBytes = 0;
        boolean advanced = false;
        if (!context.stalls().subjects().isEmpty()) {
            reportProgress(call, result, nowMs);
        }
        for (FetchedBatches fetched : result.partitions()) {
            sizeBytes += fetched.partition().getSerializedSize();
            Member member =
                    session.find(PartitionMessages.fromProto(fetched.partition().getTarget()), call.sequence());
            FetchedData data = fetched.partition().getData();
            if (member == null) {
                fetched.release().run();
            } else if (!fetched.partition().hasData()) {
                BrokerFailure failure = fetched.partition().hasError()
                        ? BrokerFailure.of(fetched.partition().getError())
                        : BrokerFailure.ofClient(Status.Code.INTERNAL, "the broker's response contains no result");
                context.calls().network().onFailure(call.route(), failure);
                onFailure(session, member, failure, nowMs);
            } else if (data.hasPreferredReadReplica()) {
                onRedirect(session, member.partition(), data.getPreferredReadReplica(), nowMs);
            } else {
                advanced |= onData(session, member, fetched, nowMs);
            }
        }
        session.onResponse(call.sequence(), result.sessionId(), advanced);
        context.metrics().recordFetch(sizeBytes, call.elapsedMs(nowMs));
    }

    /** Includes the idle partitions, which an incremental response omits. */
    private void reportProgress(InFlightFetch call, FetchResult result, long nowMs) {
        Set<TopicPartition> failed = result.partitions().stream()
                .filter(fetched -> !fetched.partition().hasData())
                .map(fetched -> PartitionMessages.fromProto(fetched.partition().getTarget()))
                .collect(Collectors.toSet());
        for (Object subject : context.stalls().subjects()) {
            if (subject instanceof TopicPartition partition
                    && !failed.contains(partition)
                    && call.session().find(partition, call.sequence()) != null) {
                context.stalls().onProgress(partition, nowMs);
            }
        }
    }

    private void onRedirect(FetchSession session, AssignedPartition partition, int brokerId, long nowMs) {
        session.remove(partition);
        String endpoint = context.metadata().endpoint(brokerId);
        if (endpoint.isEmpty() || endpoint.equals(session.route().endpoint())) {
            context.refresher().requestUpdate(nowMs);
            partition.replica().useLeader(nowMs);
        } else {
            partition.replica().useFollower(endpoint, nowMs);
        }
    }

    /** Returns whether the fetch offset has advanced. */
    private boolean onData(FetchSession session, Member member, FetchedBatches fetched, long nowMs) {
        AssignedPartition partition = member.partition();
        FetchedData data = fetched.partition().getData();
        if (session.route().byRack() && data.getLeaderEpoch() > member.leaderEpoch()) {
            // A former leader serves this request without an error, even from another rack.
            context.refresher().requestUpdate(nowMs);
        }
        long offset = partition.nextFetchOffset();
        buffer(partition, data, fetched.release());
        if (partition.nextFetchOffset() == offset) {
            return false;
        }
        session.remove(partition);
        return true;
    }

    private void buffer(AssignedPartition partition, FetchedData data, Runnable release) {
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

    private void onFailure(FetchSession session, Member member, BrokerFailure failure, long nowMs) {
        AssignedPartition partition = member.partition();
        int epoch = member.leaderEpoch();
        session.remove(partition);
        if (session.route().byRack() && (partition.replica().isFollower() || !failure.isRetriable())) {
            // Only a leader's error may reset or fail the partition.
            partition.replica().useLeader(nowMs);
            context.refresher().requestUpdate(nowMs);
            return;
        }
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
        context.stalls().onStalled(partition.partition(), session.route().endpoint(), failure, nowMs);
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
        if (!(reset instanceof OffsetReset.None)) {
            LOG.warn(
                    "Fetch offset {} is out of range for {}; applying auto.offset.reset",
                    partition.position(),
                    partition.partition());
        }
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
