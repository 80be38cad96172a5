package dev.balsa.client.consumer;

import com.google.protobuf.ByteString;
import dev.balsa.client.BalsaException;
import dev.balsa.client.CorruptRecordException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.ByteStrings;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.RecordFormat;
import io.grpc.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One {@code offsetsForTimes} call. Brokers do not decompress and so locate only the batch; the client scans it for the
 * record. Confined to the application thread.
 */
final class TimestampSearch {
    private final ConsumerContext context;
    private final OffsetLookups lookups;
    private final Map<TopicPartition, Long> targets;
    private final Map<TopicPartition, @Nullable OffsetAndTimestamp> found = new HashMap<>();
    private final Map<TopicPartition, OffsetLookups.Receiver> batches = new HashMap<>();
    /** Partitions whose batch is being fetched. */
    private final Set<TopicPartition> fetching = new HashSet<>();

    private @Nullable BalsaException failure;
    private int attempts;

    /** @param targets timestamps in epoch milliseconds */
    TimestampSearch(ConsumerContext context, OffsetLookups lookups, Map<TopicPartition, Long> targets) {
        this.context = context;
        this.lookups = lookups;
        this.targets = Map.copyOf(targets);
    }

    void start() {
        targets.keySet().forEach(partition -> findBatch(partition, 0));
    }

    /** @throws BalsaException if a partition cannot be searched */
    boolean isDone() {
        BalsaException failed = failure;
        if (failed != null) {
            throw failed;
        }
        return found.size() == targets.size();
    }

    /** Null values for partitions without such a record. */
    Map<TopicPartition, @Nullable OffsetAndTimestamp> found() {
        return found;
    }

    void cancel() {
        batches.values().forEach(lookups::cancel);
        fetching.clear();
    }

    private long timestampMs(TopicPartition partition) {
        return targets.getOrDefault(partition, 0L);
    }

    private void findBatch(TopicPartition partition, long notBeforeMs) {
        OffsetLookups.Receiver receiver = new OffsetLookups.Receiver() {
            @Override
            public void onOffset(long offset) {
                if (offset < 0) {
                    found.put(partition, null);
                } else {
                    fetchBatch(partition, offset);
                }
            }

            @Override
            public void onFailure(BalsaException cause) {
                failure = cause;
            }
        };
        batches.put(partition, receiver);
        lookups.start(partition, new OffsetQuery.Timestamp(timestampMs(partition)), receiver, notBeforeMs);
    }

    private void retry(TopicPartition partition) {
        attempts++;
        findBatch(partition, context.clock().nowMs() + context.backoff().delayMs(attempts));
    }

    private void fetchBatch(TopicPartition partition, long offset) {
        Leader leader = context.metadata().leader(partition);
        if (leader == null) {
            retry(partition);
            return;
        }
        FetchPartition.Builder target = FetchPartition.newBuilder()
                .setTarget(dev.balsa.proto.v1.TopicPartition.newBuilder()
                        .setTopic(partition.topic())
                        .setPartition(partition.partition()))
                .setOffset(offset)
                .setMaxBytes(1);
        // A limit of one byte returns exactly one batch.
        FetchRequest request = FetchRequest.newBuilder()
                .addPartitions(target)
                .setMaxBytes(1)
                .setFormat(RecordFormat.RECORD_FORMAT_ENCODED)
                .setNoForward(true)
                .setClusterId(context.metadata().clusterId())
                .build();
        fetching.add(partition);
        context.calls()
                .start(
                        leader.endpoint(),
                        FetchServiceGrpc.getFetchMethod(),
                        request,
                        context.settings().requestTimeoutMs(),
                        outcome -> onFetched(partition, offset, outcome));
    }

    private void onFetched(TopicPartition partition, long offset, Outcome<FetchResponse> outcome) {
        if (!fetching.remove(partition)) {
            return;
        }
        if (outcome instanceof Outcome.Success<FetchResponse> response
                && response.value().getPartitionsCount() == 1
                && response.value().getPartitions(0).hasData()) {
            search(partition, offset, response.value().getPartitions(0));
            return;
        }
        BrokerFailure cause = failureOf(outcome);
        if (cause.isRetriable() || cause.reason() == Reason.REASON_OFFSET_OUT_OF_RANGE) {
            // The leader changed, or retention deleted the batch.
            retry(partition);
        } else {
            failure = cause.toException(true);
        }
    }

    private static BrokerFailure failureOf(Outcome<FetchResponse> outcome) {
        if (outcome instanceof Outcome.Failed<FetchResponse> failed) {
            return failed.failure();
        }
        if (outcome instanceof Outcome.Success<FetchResponse> response
                && response.value().getPartitionsCount() == 1
                && response.value().getPartitions(0).hasError()) {
            return BrokerFailure.of(response.value().getPartitions(0).getError());
        }
        return BrokerFailure.ofClient(Status.Code.INTERNAL, "the broker's response contains no result");
    }

    private void search(TopicPartition partition, long offset, FetchedPartition fetched) {
        BatchCursor cursor = new BatchCursor(context.settings().checkCrcs());
        try {
            for (ByteString encoded : fetched.getData().getEncodedBatchesList()) {
                cursor.add(RecordBatch.of(ByteStrings.view(encoded)));
            }
            for (BatchRecord record = cursor.peek(offset); record != null; record = cursor.peek(offset)) {
                if (record.timestampMs() >= timestampMs(partition)) {
                    found.put(
                            partition,
                            new OffsetAndTimestamp(
                                    record.offset(), record.timestampMs(), Optional.of(cursor.leaderEpoch())));
                    return;
                }
                cursor.consume();
            }
            // The header's max timestamp is wrong; searching further would require a full scan.
            failure = new BalsaException(
                    "CORRUPT_BATCH",
                    "the batch of " + partition + " at offset " + offset
                            + " has a max timestamp that matches none of its records; seek past it to continue",
                    false,
                    true,
                    null);
        } catch (InvalidBatchException e) {
            failure = new CorruptRecordException(partition, offset, e);
        }
    }
}
