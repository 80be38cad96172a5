package dev.balsa.kafka.protocol;

import dev.balsa.log.entry.FileBatch;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.RecordsSend;

/**
 * The record batches of one partition in a fetch response.
 *
 * @param inFiles precede {@code batches}
 * @param release is run once the response has been written
 */
public record BatchRecords(List<FileBatch> inFiles, List<ByteBuffer> batches, int sizeInBytes, Runnable release)
        implements BaseRecords {
    public static BatchRecords of(List<ByteBuffer> batches, Runnable release) {
        return of(List.of(), batches, release);
    }

    public static BatchRecords of(List<FileBatch> inFiles, List<ByteBuffer> batches, Runnable release) {
        int sizeBytes = 0;
        for (FileBatch batch : inFiles) {
            sizeBytes += batch.sizeBytes();
        }
        for (ByteBuffer batch : batches) {
            sizeBytes += batch.remaining();
        }
        return new BatchRecords(inFiles, batches, sizeBytes, release);
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
        throw new UnsupportedOperationException("only Kafka's own network layer sends records this way");
    }
}
