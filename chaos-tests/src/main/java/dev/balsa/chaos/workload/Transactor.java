package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.TransactionAbortableException;
import dev.balsa.client.consumer.ConsumerGroupMetadata;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Runs transactions through the client library. It is replaced after a fatal error or an unknown outcome. */
final class Transactor implements Client {
    private static final double ABORT_CHANCE = 0.2;
    private static final double STALL_CHANCE = 0.005;

    private final int process;
    private final WorkloadContext context;
    private final String id;
    private final BalsaProducer<byte[], byte[]> producer;
    private final Randomness random = new Randomness(ThreadLocalRandom.current().nextLong());
    private boolean isInitialized;
    private boolean isClosed;

    private record Sending(PendingOperation operation, Future<RecordMetadata> result) {}

    Transactor(int process, WorkloadContext context, Bootstrap bootstrap, String id) {
        this.process = process;
        this.context = context;
        this.id = id;
        this.producer = bootstrap.producer(
                process,
                Map.of("transactional.id", id, "transaction.timeout.ms", Integer.toString(TransactionLoad.TIMEOUT_MS)));
    }

    @Override
    public void act() {
        List<Sending> sends = new ArrayList<>();
        try {
            if (!isInitialized) {
                record(new Request.InitTransactions(id), producer::initTransactions);
                isInitialized = true;
            }
            run(sends);
        } catch (BalsaException e) {
            crash();
        }
        sends.forEach(this::await);
    }

    private void run(List<Sending> sends) {
        long number = context.values().getAndIncrement();
        context.history().event(new HistoryEvent.Began(process, number, id, TransactionLoad.TIMEOUT_MS));
        producer.beginTransaction();
        try {
            write(number, sends);
            if (!random.chance(ABORT_CHANCE)) {
                record(new Request.EndTransaction(number, true), producer::commitTransaction);
                return;
            }
        } catch (TransactionAbortableException e) {
            // The history has the error. The producer must be able to abort and continue.
        }
        record(new Request.EndTransaction(number, false), producer::abortTransaction);
    }

    private void write(long number, List<Sending> sends) {
        for (int round = random.between(1, 3); round > 0; round--) {
            for (TopicPartition partition : context.somePartitions(random, TransactionLoad.MAX_PARTITIONS)) {
                sends.add(send(number, partition));
            }
            if (random.chance(0.3)) {
                producer.flush();
            }
            if (random.chance(STALL_CHANCE)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TransactionLoad.TIMEOUT_MS + 200));
            }
        }
        TopicPartition input = random.pick(context.partitions());
        if (random.chance(0.6)) {
            context.inputs()
                    .next(id, input)
                    .ifPresent(offset -> record(
                            new Request.SendOffsets(number, id, Map.of(input.toString(), offset)),
                            () -> producer.sendOffsetsToTransaction(
                                    Map.of(input, new OffsetAndMetadata(offset)),
                                    new ConsumerGroupMetadata(id, "", 0, Optional.empty()))));
        }
    }

    private Sending send(long number, TopicPartition partition) {
        long[] values = context.nextValues(1);
        PendingOperation operation =
                context.invoke(process, new Request.Send(partition.toString(), AckLevel.ALL, true, values, number));
        try {
            // Without a callback, the producer would log every aborted record.
            return new Sending(
                    operation,
                    producer.send(
                            new ProducerRecord<>(
                                    partition.topic(), partition.partition(), null, RecordValue.encode(values[0])),
                            (metadata, error) -> {}));
        } catch (BalsaException e) {
            operation.failed(FailedCall.of(e));
            throw e;
        }
    }

    private void await(Sending sending) {
        try {
            RecordMetadata written = sending.result().get();
            context.inputs().onAppended(new TopicPartition(written.topic(), written.partition()), written.offset());
            sending.operation()
                    .succeeded(new Response.Sent(AckLevel.ALL, written.leaderEpoch(), new long[] {written.offset()}));
        } catch (ExecutionException e) {
            sending.operation()
                    .failed(
                            e.getCause() instanceof BalsaException cause
                                    ? FailedCall.of(cause)
                                    : new FailedCall(e.toString(), false));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            sending.operation().unknown(new FailedCall(e.toString(), false));
        }
    }

    private void record(Request request, Runnable call) {
        PendingOperation operation = context.invoke(process, request);
        try {
            call.run();
            operation.succeeded(new Response.Done());
        } catch (BalsaException e) {
            operation.failed(FailedCall.of(e));
            throw e;
        }
    }

    @Override
    public boolean needsReplacement() {
        return isClosed;
    }

    @Override
    public void crash() {
        isClosed = true;
        producer.close(Duration.ZERO);
    }

    @Override
    public void close() {
        producer.close();
    }
}
