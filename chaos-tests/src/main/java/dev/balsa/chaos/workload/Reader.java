package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Reads manually assigned partitions from the beginning, without a group. */
final class Reader implements Client {
    private static final Duration POLL = Duration.ofMillis(100);

    private final int process;
    private final boolean readCommitted;
    private final WorkloadContext context;
    private final BalsaConsumer<byte[], byte[]> consumer;

    Reader(int process, WorkloadContext context, Bootstrap bootstrap, boolean readCommitted) {
        this.readCommitted = readCommitted;
        this.process = process;
        this.context = context;
        this.consumer = bootstrap.consumer(
                process,
                readCommitted
                        ? Map.of("isolation.level", "read_committed", "client.rack", SessionReader.rackOf(1))
                        : Map.of("isolation.level", "read_uncommitted"));
        context.recordAssignment(process);
        consumer.assign(context.partitions());
        consumer.seekToBeginning(context.partitions());
    }

    @Override
    public void act() {
        PendingOperation operation =
                context.invoke(process, new Request.Poll(null, readCommitted, Request.NO_TRANSACTION));
        try {
            operation.succeeded(poll());
        } catch (BalsaException e) {
            operation.unknown(FailedCall.of(e));
        }
    }

    private Response.Polled poll() {
        Response.Polled polled = Batches.of(consumer, consumer.poll(POLL));
        if (!readCommitted) {
            return polled;
        }
        return new Response.Polled(polled.batches().stream()
                .map(batch -> new Response.Batch(batch.partition(), Response.NONE, batch.offsets(), batch.values()))
                .toList());
    }

    /** Returns the offset to fetch next. */
    long position(TopicPartition partition) {
        return consumer.position(partition);
    }

    /** @throws BalsaException if no leader responds within the timeout */
    long endOffset(TopicPartition partition, Duration timeout) {
        Long end = consumer.endOffsets(List.of(partition), timeout).get(partition);
        return end == null ? Response.NONE : end;
    }

    @Override
    public void close() {
        consumer.close(Duration.ZERO);
    }
}
