package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.EndOffsetMismatchException;
import dev.balsa.client.producer.ProducerRecord;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Races with others for the end of the first partition, through the client library. */
final class Appender implements Client {
    private static final int APPENDS_PER_ITERATION = 3;

    private final int process;
    private final WorkloadContext context;
    private final BalsaProducer<byte[], byte[]> producer;
    private long endOffset;

    Appender(int process, WorkloadContext context, Bootstrap bootstrap) {
        this.process = process;
        this.context = context;
        this.producer = bootstrap.producer(process, Map.of());
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(0);
        for (int i = 0; i < APPENDS_PER_ITERATION; i++) {
            long[] values = context.nextValues(1);
            ProducerRecord<byte[], byte[]> record =
                    new ProducerRecord<>(partition.topic(), RecordValue.encode(values[0]));
            PendingAppend operation = PendingAppend.invoke(context, process, partition, values, endOffset);
            try {
                endOffset = producer.append(partition.topic(), partition.partition(), List.of(record), endOffset);
                operation.succeeded(new Response.Sent(AckLevel.ALL, /* term= */ -1, new long[] {endOffset - 1}));
                return;
            } catch (EndOffsetMismatchException e) {
                endOffset = e.endOffset();
                operation.mismatched(endOffset, e.definitelyNotWritten());
            } catch (BalsaException e) {
                operation.failed(FailedCall.of(e));
                return;
            }
        }
    }

    @Override
    public void close() {
        producer.close(Duration.ZERO);
    }
}
