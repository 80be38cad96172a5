package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.workload.KafkaProgress.Activity;
import dev.balsa.simulation.engine.Randomness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;

/** Commits and aborts transactions with kafka-clients. It is replaced after any error. */
final class KafkaTransactor implements Client {
    private static final double ABORT_CHANCE = 0.2;

    private final int process;
    private final KafkaClients clients;
    private final String id;
    private final KafkaProducer<byte[], byte[]> producer;
    private final Randomness random = new Randomness(ThreadLocalRandom.current().nextLong());
    private boolean isInitialized;
    private boolean isClosed;

    KafkaTransactor(int process, KafkaClients clients, String id) {
        this.process = process;
        this.clients = clients;
        this.id = id;
        this.producer = clients.producer(
                process, Map.of("transactional.id", id, "transaction.timeout.ms", TransactionLoad.TIMEOUT_MS));
    }

    @Override
    public void act() {
        List<KafkaClients.Sending> sends = new ArrayList<>();
        try {
            if (!isInitialized) {
                record(new Request.InitTransactions(id), producer::initTransactions);
                isInitialized = true;
            }
            run(sends);
        } catch (KafkaException | IllegalStateException e) {
            close();
        }
        sends.forEach(KafkaClients.Sending::await);
    }

    private void run(List<KafkaClients.Sending> sends) {
        WorkloadContext context = clients.context();
        long number = context.values().getAndIncrement();
        context.history().event(new HistoryEvent.Began(process, number, id, TransactionLoad.TIMEOUT_MS));
        producer.beginTransaction();
        List<String> written = new ArrayList<>();
        // At a low rate, random choices can miss a partition for minutes, which would be reported as a stuck client.
        var awaited = clients.progress().awaited(Activity.COMMITTED_TRANSACTION);
        for (int round = random.between(1, 3); round > 0; round--) {
            var partitions =
                    awaited.isEmpty() ? context.somePartitions(random, TransactionLoad.MAX_PARTITIONS) : awaited;
            for (var partition : partitions) {
                sends.add(clients.send(process, producer, partition, AckLevel.ALL, number));
                written.add(partition.toString());
            }
            if (random.chance(0.5)) {
                producer.flush();
            }
        }
        boolean commits = !awaited.isEmpty() || !random.chance(ABORT_CHANCE);
        record(
                new Request.EndTransaction(number, commits),
                commits ? producer::commitTransaction : producer::abortTransaction);
        if (commits) {
            written.forEach(partition -> clients.progress().onSuccess(Activity.COMMITTED_TRANSACTION, partition));
        }
    }

    private void record(Request request, Runnable call) {
        PendingOperation operation = clients.context().invoke(process, request);
        try {
            call.run();
            operation.succeeded(new Response.Done());
        } catch (KafkaException | IllegalStateException e) {
            operation.unknown(KafkaClients.failure(e));
            throw e;
        }
    }

    @Override
    public boolean needsReplacement() {
        return isClosed;
    }

    @Override
    public void close() {
        isClosed = true;
        producer.close(Duration.ZERO);
    }
}
