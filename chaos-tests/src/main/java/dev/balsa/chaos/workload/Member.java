package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.CommitFailedException;
import dev.balsa.client.consumer.ConsumerRebalanceListener;
import dev.balsa.client.consumer.OffsetAndMetadata;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A consumer group member that commits each poll's records before polling again. */
final class Member implements Client {
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration COMMIT = Duration.ofSeconds(3);

    private final int process;
    private final WorkloadContext context;
    private final MemberHistory history;
    private final Bootstrap bootstrap;
    private BalsaConsumer<byte[], byte[]> consumer;

    Member(int process, WorkloadContext context, Bootstrap bootstrap) {
        this.process = process;
        this.context = context;
        this.history = new MemberHistory(context, process, context.group());
        this.bootstrap = bootstrap;
        this.consumer = open();
    }

    private BalsaConsumer<byte[], byte[]> open() {
        BalsaConsumer<byte[], byte[]> opened = bootstrap.consumer(
                process,
                Map.of(
                        "group.id",
                        context.group(),
                        "enable.auto.commit",
                        "false",
                        "auto.offset.reset",
                        "earliest",
                        "session.timeout.ms",
                        "6000",
                        "heartbeat.interval.ms",
                        "1000"));
        opened.subscribe(List.of(context.topic()), new Ownership());
        return opened;
    }

    private final class Ownership implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            history.gained(partitions, consumer.groupMetadata().memberEpoch());
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            history.revoked(partitions, false);
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            history.revoked(partitions, true);
        }
    }

    @Override
    public void act() {
        PendingOperation operation = context.invoke(process, new Request.Poll(context.group()));
        Response.Polled read;
        try {
            read = Batches.of(consumer, consumer.poll(POLL));
        } catch (BalsaException e) {
            operation.unknown(FailedCall.of(e));
            reopenIfFatal(e);
            return;
        }
        operation.succeeded(read);
        if (!read.batches().isEmpty()) {
            commit(read);
        }
    }

    private void commit(Response.Polled read) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        PendingOperation operation = history.invokeCommit(
                read.batches(),
                (number, offset) ->
                        offsets.put(new TopicPartition(context.topic(), number), new OffsetAndMetadata(offset)));
        try {
            consumer.commitSync(offsets, COMMIT);
            operation.succeeded(new Response.Done());
        } catch (CommitFailedException e) {
            operation.rejected(FailedCall.of(e));
        } catch (BalsaException e) {
            operation.unknown(FailedCall.of(e));
            reopenIfFatal(e);
        }
    }

    private void reopenIfFatal(BalsaException problem) {
        if (!problem.isRetriable()) {
            consumer.close(Duration.ZERO);
            consumer = open();
        }
    }

    @Override
    public void crash() {
        consumer.close(Duration.ZERO);
    }

    @Override
    public void close() {
        consumer.close();
    }
}
