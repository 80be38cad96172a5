package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Creates the kafka-clients producers and consumers of a run. Kafka's errors do not say whether an earlier attempt took
 * effect, so every failed write has an unknown outcome.
 *
 * @param bootstrap the Kafka listeners
 */
record KafkaClients(String bootstrap, WorkloadContext context, KafkaProgress progress) {
    /** A record in flight. */
    record Sending(PendingOperation operation, AckLevel acks, Future<RecordMetadata> result) {
        /** Records the outcome, and returns whether the record was acknowledged. */
        boolean await() {
            try {
                operation.succeeded(new Response.Sent(
                        acks, Response.NONE, new long[] {result.get().offset()}));
                return true;
            } catch (ExecutionException e) {
                operation.unknown(failure(Objects.requireNonNullElse(e.getCause(), e)));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                operation.unknown(failure(e));
            }
            return false;
        }
    }

    KafkaProducer<byte[], byte[]> producer(int process, Map<String, ?> more) {
        Map<String, Object> options = options(process, more);
        options.putAll(Map.of(
                "delivery.timeout.ms", 10_000, "request.timeout.ms", 3_000, "max.block.ms", 5_000, "linger.ms", 0));
        return new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
    }

    KafkaConsumer<byte[], byte[]> consumer(int process, Map<String, ?> more) {
        Map<String, Object> options = options(process, more);
        options.putAll(
                Map.of("enable.auto.commit", false, "auto.offset.reset", "earliest", "request.timeout.ms", 5_000));
        return new KafkaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    KafkaShareConsumer<byte[], byte[]> shareConsumer(int process, Map<String, ?> more) {
        return new KafkaShareConsumer<>(
                options(process, more), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private Map<String, Object> options(int process, Map<String, ?> more) {
        Map<String, Object> options = new HashMap<>(more);
        options.putAll(Map.of(
                "bootstrap.servers",
                bootstrap,
                "client.id",
                "chaos-" + process,
                "enable.metrics.push",
                false,
                "metric.reporters",
                List.of(),
                "socket.connection.setup.timeout.ms",
                2_000,
                "socket.connection.setup.timeout.max.ms",
                4_000));
        return options;
    }

    /** Sends one record, which is idempotent if {@code acks} is {@code ALL}. */
    Sending send(
            int process,
            KafkaProducer<byte[], byte[]> producer,
            TopicPartition partition,
            AckLevel acks,
            long transaction) {
        long[] values = context.nextValues(1);
        PendingOperation operation = context.invoke(
                process, new Request.Send(partition.toString(), acks, acks == AckLevel.ALL, values, transaction));
        try {
            return new Sending(
                    operation,
                    acks,
                    producer.send(new ProducerRecord<>(
                            partition.topic(), partition.partition(), null, RecordValue.encode(values[0]))));
        } catch (KafkaException | IllegalStateException e) {
            return new Sending(operation, acks, CompletableFuture.failedFuture(e));
        }
    }

    /** Polls once and records the result, which is empty after an error. */
    List<Response.Batch> poll(int process, KafkaConsumer<byte[], byte[]> consumer, Request.Poll request) {
        PendingOperation operation = context.invoke(process, request);
        List<Response.Batch> batches = new ArrayList<>();
        try {
            var polled = consumer.poll(Duration.ofMillis(200));
            for (var partition : polled.partitions()) {
                var records = polled.records(partition);
                batches.add(new Response.Batch(
                        partition.toString(),
                        Response.NONE,
                        records.stream().mapToLong(record -> record.offset()).toArray(),
                        records.stream()
                                .mapToLong(record -> record.value() == null
                                        ? Response.Batch.FOREIGN
                                        : RecordValue.decode(record.value()))
                                .toArray()));
            }
            operation.succeeded(new Response.Polled(batches));
        } catch (KafkaException e) {
            operation.unknown(failure(e));
        }
        return batches;
    }

    static FailedCall failure(Throwable error) {
        return new FailedCall(error.getClass().getSimpleName(), false);
    }
}
