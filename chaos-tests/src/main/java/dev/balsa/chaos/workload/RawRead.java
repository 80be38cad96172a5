package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.Record;

/**
 * The result of a single-partition fetch.
 *
 * @param nextOffset the offset to fetch next
 */
record RawRead(FetchedData data, long nextOffset) {
    /** @param offset the requested offset */
    static RawRead of(FetchedData data, long offset) {
        if (data.hasNextOffset()) {
            return new RawRead(data, data.getNextOffset());
        }
        int count = data.getRecords().getRecordsCount();
        return new RawRead(
                data,
                count == 0 ? offset : data.getRecords().getRecords(count - 1).getOffset() + 1);
    }

    /** Converts the result to its history representation. */
    Response.Batch batch(TopicPartition partition) {
        long[] offsets = new long[data.getRecords().getRecordsCount()];
        long[] values = new long[offsets.length];
        for (int i = 0; i < offsets.length; i++) {
            Record record = data.getRecords().getRecords(i);
            offsets[i] = record.getOffset();
            values[i] = record.getNullValue()
                    ? Response.Batch.FOREIGN
                    : RecordValue.decode(record.getValue().toByteArray());
        }
        return new Response.Batch(partition.toString(), data.getHighWatermark(), offsets, values);
    }
}
