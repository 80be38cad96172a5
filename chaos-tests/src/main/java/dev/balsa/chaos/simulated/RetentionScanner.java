package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import java.util.HashMap;
import java.util.Map;

/**
 * Reads a topic of the {@link RetentionWorkload} from its log start to its end in each iteration, for the oracle to
 * check.
 */
final class RetentionScanner extends RawClient {
    private final RetentionOracle oracle;
    private long startOffset;
    private long lastCompleteScanMs = -1;

    RetentionScanner(ClientProcess process, WorkloadContext context, RetentionOracle oracle) {
        super(process, context);
        this.oracle = oracle;
    }

    /** Whether a scan that began at or after this time has covered every acknowledged record. */
    boolean hasScannedSince(long timeMs) {
        return lastCompleteScanMs >= timeMs;
    }

    boolean hasEverythingExpired() {
        return startOffset >= oracle.endOffset();
    }

    @Override
    public void act() {
        scan(startOffset, process.nowMs());
    }

    private void scan(long offset, long beganMs) {
        FetchRequest.Builder request = FetchRequest.newBuilder();
        request.addPartitionsBuilder().setOffset(offset).getTargetBuilder().setTopic(oracle.topic());
        call(
                FetchServiceGrpc.getFetchMethod(),
                request.build(),
                response -> onFetched(response.getPartitions(0), offset, beganMs),
                _ -> endIteration());
    }

    private void onFetched(FetchedPartition fetched, long offset, long beganMs) {
        if (fetched.hasError()) {
            onLogStart(Long.parseLong(fetched.getError().getMetadataOrDefault("log_start_offset", "0")));
            if (startOffset > offset) {
                scan(startOffset, beganMs);
            } else {
                switchBroker();
                endIteration();
            }
            return;
        }
        FetchedData data = fetched.getData();
        Map<Long, Long> values = new HashMap<>();
        data.getRecords()
                .getRecordsList()
                .forEach(record -> values.put(
                        record.getOffset(), RecordValue.decode(record.getValue().toByteArray())));
        oracle.onRead(offset, data.getNextOffset(), values);
        onLogStart(data.getLogStartOffset());
        if (data.getNextOffset() > offset && data.getNextOffset() < data.getHighWatermark()) {
            scan(data.getNextOffset(), beganMs);
            return;
        }
        if (data.getNextOffset() >= oracle.endOffset()) {
            lastCompleteScanMs = beganMs;
        }
        endIteration();
    }

    private void onLogStart(long offset) {
        oracle.onRead(0, offset, Map.of());
        startOffset = Math.max(startOffset, offset);
    }
}
