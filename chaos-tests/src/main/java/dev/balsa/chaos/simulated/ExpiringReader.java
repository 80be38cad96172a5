package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.DeleteRecordsRequest;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.PartitionServiceGrpc;

/**
 * Reads the topic of the {@link ShortExpiryWorkload} with read_committed from its log start in each iteration, on any
 * replica. At times it deletes records instead.
 */
final class ExpiringReader extends RawClient {
    private static final double TRIM_CHANCE = 0.08;

    private final RetentionOracle retention;
    private final ExpiringRecords records;
    private final dev.balsa.proto.v1.TopicPartition target;
    private long startOffset;
    private long stableMs = -1;

    ExpiringReader(ClientProcess process, WorkloadContext context, RetentionOracle retention, ExpiringRecords records) {
        super(process, context);
        this.retention = retention;
        this.records = records;
        this.target = dev.balsa.proto.v1.TopicPartition.newBuilder()
                .setTopic(context.topic())
                .build();
    }

    /** Whether a scan that began at or after this time has passed every acknowledged record. */
    boolean wasStableSince(long timeMs) {
        return stableMs >= timeMs;
    }

    @Override
    public void act() {
        switchBroker();
        if (random.chance(TRIM_CHANCE) && startOffset < retention.endOffset()) {
            trim(random.between(startOffset, retention.endOffset() - 1));
        } else {
            scan(startOffset, process.nowMs());
        }
    }

    /** Leaves the last record, which only the retention time may remove. */
    private void trim(long offset) {
        retention.onDeletionInvoked(offset);
        call(
                PartitionServiceGrpc.getDeleteRecordsMethod(),
                DeleteRecordsRequest.newBuilder()
                        .setTarget(target)
                        .setBeforeOffset(offset)
                        .build(),
                _ -> {
                    context.coverage().count(Coverage.Event.LOGS_TRIMMED);
                    endIteration();
                },
                _ -> endIteration());
    }

    private void scan(long offset, long beganMs) {
        FetchRequest.Builder request = FetchRequest.newBuilder()
                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                .setConsistency(
                        random.chance(0.3)
                                ? FetchConsistency.FETCH_CONSISTENCY_FOLLOWER
                                : FetchConsistency.FETCH_CONSISTENCY_LEADER);
        request.addPartitionsBuilder().setTarget(target).setOffset(offset);
        call(
                FetchServiceGrpc.getFetchMethod(),
                request.build(),
                response -> onFetched(response.getPartitions(0), offset, beganMs),
                _ -> endIteration());
    }

    private void onFetched(FetchedPartition fetched, long offset, long beganMs) {
        FetchedData data = fetched.getData();
        long logStartOffset = fetched.hasError()
                ? Long.parseLong(fetched.getError().getMetadataOrDefault("log_start_offset", "0"))
                : data.getLogStartOffset();
        startOffset = Math.max(startOffset, logStartOffset);
        if (fetched.hasData()) {
            records.onCommittedRead(offset, data);
            if (data.getLastStableOffset() == data.getHighWatermark()
                    && data.getNextOffset() >= retention.endOffset()) {
                stableMs = beganMs;
            }
        }
        long nextOffset = Math.max(startOffset, data.getNextOffset());
        if (nextOffset > offset && (fetched.hasError() || nextOffset < data.getLastStableOffset())) {
            scan(nextOffset, beganMs);
        } else {
            endIteration();
        }
    }
}
