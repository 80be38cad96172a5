package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.ConsumerRecord;
import dev.balsa.client.consumer.ConsumerRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Converts poll results to their history representation. */
final class Batches {
    private Batches() {}

    /** Must be called directly after the poll, before any other use of the consumer. */
    static Response.Polled of(BalsaConsumer<byte[], byte[]> consumer, ConsumerRecords<byte[], byte[]> records) {
        List<Response.Batch> batches = new ArrayList<>();
        for (TopicPartition partition : records.partitions()) {
            List<ConsumerRecord<byte[], byte[]>> read = records.records(partition);
            long[] offsets = new long[read.size()];
            long[] values = new long[read.size()];
            for (int i = 0; i < offsets.length; i++) {
                byte[] value = read.get(i).value();
                offsets[i] = read.get(i).offset();
                values[i] = value == null ? Response.Batch.FOREIGN : RecordValue.decode(value);
            }
            batches.add(new Response.Batch(partition.toString(), highWatermark(consumer, partition), offsets, values));
        }
        return new Response.Polled(List.copyOf(batches));
    }

    /** Returns the high watermark last reported by the broker; with read_committed, the last stable offset. */
    private static long highWatermark(BalsaConsumer<byte[], byte[]> consumer, TopicPartition partition) {
        OptionalLong lag = consumer.currentLag(partition);
        return lag.isPresent() ? consumer.position(partition) + lag.getAsLong() : Response.NONE;
    }
}
