package dev.balsa.console;

import dev.balsa.broker.api.produce.ProduceApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes one record with {@code acks=all}. The console never retries it, so it cannot create a duplicate. */
final class ProduceRoutes {
    private static final int INITIAL_BYTES = 1 << 10;

    /** @param value null for a tombstone */
    record NewRecord(
            byte @Nullable [] key,
            byte @Nullable [] value,
            @Nullable List<@Nullable NewHeader> headers) {}

    record NewHeader(@Nullable String key, byte @Nullable [] value) {}

    record Written(long offset) {}

    private ProduceRoutes() {}

    static Written produce(Call call) throws FailureException {
        PartitionId partition = call.query().partition();
        ByteBuffer batch = batch(Json.decode(call.query().body(), NewRecord.class));
        // A stale page must not recreate a deleted topic through automatic creation.
        var _ = call.await(call.api().admin().describeTopic(call.context(), partition.topic(), true));
        var request = new ProduceApi.Request(
                List.of(new ProduceApi.Write(partition, _ -> batch, 0, false)), Acks.QUORUM, 0, batch.remaining());
        return new Written(call.valueOf(call.await(call.api().produce().produce(call.context(), request, null))
                        .getFirst())
                .baseOffset());
    }

    private static ByteBuffer batch(NewRecord record) throws FailureException {
        List<BatchRecord.Header> headers = new ArrayList<>();
        if (record.headers() != null) {
            for (NewHeader header : record.headers()) {
                if (header == null || header.key() == null) {
                    throw Query.invalid("every header needs a key");
                }
                headers.add(new BatchRecord.Header(header.key(), wrap(header.value())));
            }
        }
        RecordBatchBuilder builder = new RecordBatchBuilder(INITIAL_BYTES);
        builder.append(System.currentTimeMillis(), wrap(record.key()), wrap(record.value()), headers);
        return builder.build(ProducerStamp.NONE);
    }

    private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }
}
