package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;

/** A {@code KafkaShareConsumer} that acknowledges each record explicitly and commits after each poll. */
final class KafkaShareWorker implements Client {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final int process;
    private final QueueLoad load;
    private final QueueLedger ledger;
    private final Randomness random;
    private final long startedMs = RealProcess.clockMs();
    private final KafkaShareConsumer<byte[], byte[]> consumer;

    KafkaShareWorker(int process, KafkaClients clients, QueueLoad load, QueueLedger ledger) {
        this.process = process;
        this.load = load;
        this.ledger = ledger;
        this.random = new Randomness(process);
        this.consumer = clients.shareConsumer(
                process,
                Map.of(
                        "group.id",
                        ledger.queue().group(),
                        "share.acknowledgement.mode",
                        "explicit",
                        "share.acquire.mode",
                        random.pick(List.of("batch_optimized", "record_limit")),
                        "max.poll.records",
                        20,
                        "request.timeout.ms",
                        5_000));
        consumer.subscribe(List.of(ledger.queue().topic()));
        // A workload of its own, so that the run is void if this client gets nothing.
        load.jobs.history().event(new HistoryEvent.Joined(process, "queues-kafka"));
    }

    @Override
    public void act() {
        List<QueueAttempt> attempts = new ArrayList<>();
        try {
            consumer.poll(Duration.ofMillis(200)).forEach(record -> attempts.add(decide(record)));
            if (!attempts.isEmpty()) {
                consumer.commitSync(TIMEOUT).forEach((partition, error) -> {
                    if (error.isEmpty()) {
                        attempts.stream()
                                .filter(attempt -> attempt.position().partition() == partition.partition())
                                .forEach(attempt -> attempt.onConfirmed(RealProcess.clockMs()));
                        invoke().succeeded(new Response.Done());
                    } else {
                        invoke().unknown(KafkaClients.failure(error.get()));
                    }
                });
            }
        } catch (KafkaException e) {
            invoke().unknown(KafkaClients.failure(e));
        }
    }

    private PendingOperation invoke() {
        return load.jobs.invoke(
                process, new Request.Admin("acknowledge as " + ledger.queue().group()));
    }

    private QueueAttempt decide(ConsumerRecord<byte[], byte[]> record) {
        var position = new QueueAttempt.Position(record.partition(), record.offset());
        QueueAttempt attempt = ledger.onPrefetched(
                position, record.key(), record.value(), record.deliveryCount().orElseThrow(), startedMs);
        var type = RawQueueWorker.draw(random, attempt);
        attempt.onDecided(Acknowledgement.newBuilder().setType(type), RealProcess.clockMs());
        consumer.acknowledge(
                record,
                switch (type) {
                    case ACKNOWLEDGE_TYPE_RELEASE -> AcknowledgeType.RELEASE;
                    case ACKNOWLEDGE_TYPE_REJECT -> AcknowledgeType.REJECT;
                    default -> AcknowledgeType.ACCEPT;
                });
        load.coverage.count(Coverage.Event.KAFKA_DELIVERIES);
        return attempt;
    }

    @Override
    public void crash() {
        close(Duration.ZERO);
    }

    @Override
    public void close() {
        close(TIMEOUT);
    }

    private void close(Duration timeout) {
        try {
            consumer.close(timeout);
        } catch (KafkaException e) {
            invoke().unknown(KafkaClients.failure(e));
        }
    }
}
