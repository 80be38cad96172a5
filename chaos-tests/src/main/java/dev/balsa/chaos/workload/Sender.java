package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.producer.Acks;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.producer.RecordMetadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.LongFunction;

/** Sends records to partitions round-robin, waiting for each response. */
final class Sender implements Client {
    /** The producer's settings. */
    record Style(AckLevel acks, boolean isIdempotent, int batch, LongFunction<byte[]> encoding) {
        Style(AckLevel acks, boolean isIdempotent, int batch) {
            this(acks, isIdempotent, batch, RecordValue::encode);
        }
    }

    private final int process;
    private final WorkloadContext context;
    private final Style style;

    private final BalsaProducer<byte[], byte[]> producer;
    private int iteration;
    private long writtenRecords;
    private boolean hasFatalError;

    Sender(int process, WorkloadContext context, Bootstrap bootstrap, Style style) {
        this.process = process;
        this.context = context;
        this.style = style;
        this.producer = bootstrap.producer(
                process, Map.of("acks", style.acks.text(), "enable.idempotence", Boolean.toString(style.isIdempotent)));
        this.iteration = process;
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(iteration++);
        long[] numbers = context.nextValues(style.batch);
        PendingOperation operation = context.invoke(
                process, new Request.Send(partition.toString(), style.acks, style.isIdempotent, numbers));
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        Outcome outcome = new Outcome();
        for (long number : numbers) {
            try {
                sent.add(producer.send(new ProducerRecord<>(
                        partition.topic(), partition.partition(), null, style.encoding.apply(number))));
            } catch (BalsaException e) {
                outcome.failed(e);
            }
        }
        for (Future<RecordMetadata> one : sent) {
            try {
                outcome.written(one.get());
            } catch (ExecutionException e) {
                outcome.failed(Objects.requireNonNull(e.getCause()));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                outcome.failed(e);
            }
        }
        outcome.record(operation);
        writtenRecords += outcome.written.size();
        // A new producer has a new id, and there is no ordering guarantee across producers.
        hasFatalError = outcome.isFatal;
    }

    long writtenRecords() {
        return writtenRecords;
    }

    @Override
    public boolean needsReplacement() {
        return hasFatalError;
    }

    /** Combines the outcomes of one operation's records, which may differ. */
    private final class Outcome {
        private String error = "";
        private final List<RecordMetadata> written = new ArrayList<>();
        private boolean isAnyUnknown;
        private boolean isFatal;

        void written(RecordMetadata record) {
            written.add(record);
        }

        void failed(Throwable cause) {
            error = cause instanceof BalsaException known ? known.reason() : cause.toString();
            isAnyUnknown |= !(cause instanceof BalsaException known && known.definitelyNotWritten());
            isFatal |= !(cause instanceof BalsaException known && known.isRetriable());
        }

        void record(PendingOperation operation) {
            if (error.isEmpty()) {
                operation.succeeded(result());
            } else {
                operation.failed(new FailedCall(error, !isAnyUnknown && written.isEmpty()));
            }
        }

        /** Returns the guarantee common to all records: the lowest ack level and the earliest leader term. */
        private Response.Sent result() {
            if (style.acks == AckLevel.NONE) {
                // With acks=0 the offsets are unknown.
                return new Response.Sent(AckLevel.NONE, Response.NONE, new long[0]);
            }
            AckLevel least = AckLevel.ALL;
            long earliestTerm = Long.MAX_VALUE;
            for (RecordMetadata record : written) {
                AckLevel reached = reached(record.reached());
                least = reached.compareTo(least) < 0 ? reached : least;
                earliestTerm = Math.min(earliestTerm, record.leaderEpoch());
            }
            return new Response.Sent(
                    least,
                    earliestTerm,
                    written.stream().mapToLong(RecordMetadata::offset).toArray());
        }

        private static AckLevel reached(Acks acks) {
            return switch (acks) {
                case NONE -> AckLevel.NONE;
                case LEADER -> AckLevel.LEADER;
                case QUORUM -> AckLevel.ALL;
            };
        }
    }

    @Override
    public void crash() {
        producer.close(Duration.ZERO);
    }

    @Override
    public void close() {
        producer.close();
    }
}
