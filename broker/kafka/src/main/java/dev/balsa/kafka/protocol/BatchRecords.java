package dev.balsa.kafka.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * The record batches of one partition in a fetch response.
 *
 * @param release is run once the response has been written
 */
public record BatchRecords(List<ByteBuffer> batches, int sizeInBytes, Runnable release) implements BaseRecords {
    public static BatchRecords of(List<ByteBuffer> batches, Runnable release) {
        int sizeBytes = 0;
        for (ByteBuffer batch : batches) {
            sizeBytes += batch.remaining();
        }
        return new BatchRecords(batches, sizeBytes, release);
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("only Kafka's own network layer sends records this way");
    }
}
