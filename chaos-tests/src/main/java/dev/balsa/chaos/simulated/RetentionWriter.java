package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.FailedCall;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import java.util.function.Consumer;

/** Writes keyed batches to a topic of the {@link RetentionWorkload}, without retries. */
final class RetentionWriter extends RawClient {
    private static final int KEYS = 5;
    private static final int MAX_BATCH = 4;
    private static final int TIMEOUT_MS = 1_000;

    private final RetentionOracle oracle;

    RetentionWriter(ClientProcess process, WorkloadContext context, RetentionOracle oracle) {
        super(process, context);
        this.oracle = oracle;
    }

    @Override
    public void act() {
        String key = "key-" + random.between(1, KEYS);
        long[] values =
                random.longs(random.between(1, MAX_BATCH), 1, Long.MAX_VALUE).toArray();
        PartitionWrite.Builder batch = PartitionWrite.newBuilder();
        batch.getTargetBuilder().setTopic(oracle.topic());
        for (long value : values) {
            batch.getRecordsBuilder()
                    .addRecordsBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFrom(RecordValue.encode(value)));
        }
        RetentionOracle.Write write = oracle.onWriteInvoked(key, values);
        Consumer<FailedCall> failed = failure -> {
            if (failure.isDefinite()) {
                oracle.onWriteRejected(write);
            }
            endIteration();
        };
        call(
                ProduceServiceGrpc.getProduceMethod(),
                ProduceRequest.newBuilder()
                        .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                        .setTimeoutMs(TIMEOUT_MS)
                        .addWrites(batch)
                        .build(),
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (result.hasAppended()) {
                        oracle.onWriteAcknowledged(write, result.getAppended().getBaseOffset());
                        endIteration();
                    } else {
                        switchBroker();
                        failed.accept(FailedCall.of(result.getError()));
                    }
                },
                failed);
    }
}
