package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Reads manually assigned partitions from the beginning, without a group. */
final class Reader implements Client {
    private static final Duration POLL = Duration.ofMillis(100);

    private final int process;
    private final boolean readCommitted;
    private final HistoryWriter history;
    private final BalsaConsumer<byte[], byte[]> consumer;

    Reader(int process, HistoryWriter history, Bootstrap bootstrap, List<TopicPartition> partitions) {
        this(process, history, bootstrap, partitions, false);
    }

    Reader(
            int process,
            HistoryWriter history,
            Bootstrap bootstrap,
            List<TopicPartition> partitions,
            boolean readCommitted) {
        this.readCommitted = readCommitted;
        this.process = process;
        this.history = history;
        this.consumer = new BalsaConsumer<>(
                bootstrap.with(Map.of(
                        "client.id",
                        "chaos-" + process,
                        "isolation.level",
                        readCommitted ? "read_committed" : "read_uncommitted")),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        history.event(new HistoryEvent.Assigned(
                process, partitions.stream().map(TopicPartition::toString).toList()));
        consumer.assign(partitions);
        consumer.seekToBeginning(partitions);
    }

    @Override
    public void act() {
        Request request = new Request.Poll(null, readCommitted, Request.NO_TRANSACTION);
        long operation = history.invoked(process, request);
        try {
            history.succeeded(process, operation, request, poll());
        } catch (BalsaException e) {
            history.unknown(process, operation, request, e.reason());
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
    public void crash() {
        close();
    }

    @Override
    public void close() {
        consumer.close(Duration.ZERO);
    }
}
