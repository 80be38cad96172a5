package dev.balsa.bench.queue;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.client.queue.QueueWorker;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The handlers also check that each key is processed in order, one record at a time. */
@Command(
        name = "ordered-workers",
        description = {
            "64 workers at 10 ms per record on one partition with 1,000 ordered keys; the ideal is 6,400 records/s.",
            "Then the same while one record is held, and across a leader kill. A trial takes about 80 s."
        })
public final class OrderedWorkers extends ClusterScenario {
    private static final String GROUP = "workers";
    private static final int WORKERS = 64;
    private static final int KEYS = 1_000;
    private static final Duration WORK = Duration.ofMillis(10);

    @Option(
            names = "--clients",
            paramLabel = "N",
            description = "Clients that share the workers (default: ${DEFAULT-VALUE}).")
    private int clients = 1;

    public OrderedWorkers() {
        super(1);
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        require(clients > 0 && WORKERS % clients == 0, "--clients must divide " + WORKERS);
        try (BalsaCluster cluster = balsa(trial, BalsaCluster.PREALLOCATED_JOURNAL)) {
            cluster.start();
            Jobs.create(cluster, 1, trial.scaled(500_000), KEYS);
            var groupOptions = Map.of(
                    "share.order",
                    "key",
                    "share.auto.offset.reset",
                    "earliest",
                    "share.record.lock.duration.ms",
                    "60000");
            cluster.admin().configs().alter(ConfigAdmin.Scope.GROUP, GROUP, groupOptions, List.of());
            Map<String, String> options = new HashMap<>(cluster.clientOptions(Client.BALSA));
            options.put("group.id", GROUP);
            try (Workers workers = new Workers(options, clients);
                    QueueConsumer holder = new QueueConsumer(options, Jobs.TOPIC)) {
                trial.pause(25);
                sample(trial, cluster, workers, "All keys");
                Delivery held = holder.receive(1, Duration.ofSeconds(10)).getFirst();
                sample(trial, cluster, workers, "One record held");
                cluster.kill(cluster.leaders(Jobs.TOPIC).getFirst());
                holder.acknowledge(Acknowledgement.accept(held.receipt()));
                trial.pause(5);
                trial.add("Records processed again within 5 s of a leader kill", (double) workers.repeated.sum());
                if (workers.unordered.sum() > 0) {
                    throw new IOException(workers.unordered + " records were processed out of order");
                }
            }
        }
    }

    private static void sample(Trial trial, BalsaCluster cluster, Workers workers, String label) throws IOException {
        long before = workers.processed.sum();
        long startNanos = System.nanoTime();
        double cpu = Machine.cpuPercent(cluster.pids(), () -> trial.pause(15));
        trial.add(label + ", records/s", (workers.processed.sum() - before) / Await.secondsSince(startNanos));
        trial.add(label + ", broker CPU, %", cpu);
    }

    private static final class Workers implements AutoCloseable {
        /** Greater than any offset, so that a second holder of the key counts as out of order. */
        private static final long IN_FLIGHT = Long.MAX_VALUE;

        final LongAdder processed = new LongAdder();
        final LongAdder repeated = new LongAdder();
        final LongAdder unordered = new LongAdder();
        private final AtomicLongArray nextOffsets = new AtomicLongArray(KEYS);
        private final Deque<Runnable> closers = new ArrayDeque<>();

        Workers(Map<String, String> options, int clients) {
            for (int i = 0; i < clients; i++) {
                QueueConsumer consumer = new QueueConsumer(options, Jobs.TOPIC);
                closers.push(consumer::close);
                QueueWorker worker = consumer.work(WORKERS / clients, this::handle);
                closers.push(worker::close);
            }
        }

        private void handle(Delivery delivery) {
            int key = ByteBuffer.wrap(Objects.requireNonNull(delivery.record().key()))
                    .getInt();
            long next = delivery.record().offset() + 1;
            long previous = nextOffsets.getAndSet(key, IN_FLIGHT);
            Await.pause(WORK);
            nextOffsets.set(key, next);
            (previous < next ? processed : previous == next ? repeated : unordered).increment();
        }

        @Override
        public void close() {
            closers.forEach(Runnable::run);
        }
    }
}
