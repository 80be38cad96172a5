package dev.balsa.bench.queue;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.LogCluster;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import picocli.CommandLine.Command;

/** Each pass reads the same backlog as a new group. Only first deliveries count. */
@Command(
        name = "share-consumers",
        description = {
            "Kafka's share consumers on a backlog of 100 B records in 6 partitions, also for kafka.",
            "A trial takes about two minutes."
        })
public final class ShareConsumers extends ClusterScenario {
    private static final int PARTITIONS = 6;
    private static final int RECORDS = 8_000_000;
    /** Longer than a heartbeat interval, after which every member has its final assignment. */
    private static final Duration REBALANCE = Duration.ofSeconds(6);

    private enum Mode {
        IMPLICIT("Batches, implicit", 6),
        EXPLICIT("Batches, explicit", 6),
        SINGLE("One record per acknowledgement", 12);

        final String label;
        final int consumers;

        Mode(String label, int consumers) {
            this.label = label;
            this.consumers = consumers;
        }
    }

    public ShareConsumers() {
        super(2);
    }

    @Override
    protected boolean supportsKafka() {
        return true;
    }

    @Override
    protected void measure(Trial trial) throws Exception {
        try (LogCluster cluster = cluster(trial, BalsaCluster.PREALLOCATED_JOURNAL)) {
            cluster.start();
            Jobs.create(cluster, PARTITIONS, trial.scaled(RECORDS), 0);
            new Pass(cluster, Mode.EXPLICIT, "warm-up").run(trial, "Warm-up");
            for (Mode mode : Mode.values()) {
                new Pass(cluster, mode, mode.name()).run(trial, mode.label);
            }
        }
    }

    private static final class Pass {
        private final LogCluster cluster;
        private final Mode mode;
        private final Map<String, Object> options;
        private final LongAdder records = new LongAdder();
        private final CountDownLatch joined;
        private final CountDownLatch started = new CountDownLatch(1);
        private volatile boolean isStopped;

        Pass(LogCluster cluster, Mode mode, String group) throws Exception {
            this.cluster = cluster;
            this.mode = mode;
            this.joined = new CountDownLatch(mode.consumers);
            this.options = new HashMap<>(cluster.clientOptions(Client.KAFKA));
            try (Admin admin = Admin.create(options)) {
                var earliest = new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
                admin.incrementalAlterConfigs(
                                Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(earliest)))
                        .all()
                        .get();
            }
            options.put("group.id", group);
            options.put("share.acknowledgement.mode", mode == Mode.IMPLICIT ? "implicit" : "explicit");
            if (mode == Mode.SINGLE) {
                options.putAll(Map.of("share.acquire.mode", "record_limit", "max.poll.records", "1"));
            }
        }

        void run(Trial trial, String label) throws Exception {
            List<Future<?>> consumers = new ArrayList<>();
            try (ExecutorService threads = Executors.newCachedThreadPool()) {
                try {
                    for (int i = 0; i < mode.consumers; i++) {
                        consumers.add(threads.submit(() -> {
                            consume();
                            return null;
                        }));
                    }
                    Await.until(
                            "all consumers",
                            () -> joined.getCount() == 0 || consumers.stream().anyMatch(Future::isDone));
                    Await.pause(REBALANCE);
                    started.countDown();
                    sample(trial, label);
                } finally {
                    isStopped = true;
                    started.countDown();
                }
            }
            for (Future<?> consumer : consumers) {
                consumer.get();
            }
        }

        private void sample(Trial trial, String label) throws Exception {
            awaitEither(trial.seconds(4), trial.scaled(RECORDS) / 8);
            long before = records.sum();
            long startNanos = System.nanoTime();
            double brokerCpu = Machine.cpuSeconds(cluster.pids());
            double clientCpu = Machine.ownCpuSeconds();
            // Ends before the fastest partition is empty.
            awaitEither(trial.seconds(12), trial.scaled(RECORDS) * 3L / 4);
            long count = records.sum() - before;
            trial.add(label + ", records/s", count / Await.secondsSince(startNanos));
            trial.add(
                    label + ", broker CPU per record, µs",
                    1e6 * (Machine.cpuSeconds(cluster.pids()) - brokerCpu) / count);
            trial.add(label + ", client CPU per record, µs", 1e6 * (Machine.ownCpuSeconds() - clientCpu) / count);
        }

        private void awaitEither(Duration time, long count) {
            long endNanos = System.nanoTime() + time.toNanos();
            Await.poll(
                    "records",
                    Await.TIMEOUT,
                    Duration.ofMillis(50),
                    () -> System.nanoTime() - endNanos >= 0 || records.sum() >= count);
        }

        /** Returns false if a leader has changed, which the consumer reports instead of retrying. */
        private static boolean commit(KafkaShareConsumer<?, ?> consumer) {
            List<KafkaException> errors = consumer.commitSync().values().stream()
                    .flatMap(Optional::stream)
                    .toList();
            for (KafkaException error : errors) {
                if (!(error instanceof NotLeaderOrFollowerException)) {
                    throw error;
                }
            }
            return errors.isEmpty();
        }

        private void consume() throws InterruptedException {
            try (var consumer =
                    new KafkaShareConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                consumer.subscribe(List.of(Jobs.TOPIC));
                while (!isStopped) {
                    int count = 0;
                    for (var record : consumer.poll(Duration.ofMillis(200))) {
                        count += record.deliveryCount().orElseThrow() == 1 ? 1 : 0;
                        if (mode != Mode.IMPLICIT) {
                            consumer.acknowledge(record);
                        }
                    }
                    boolean isFirst = count > 0 && started.getCount() > 0;
                    if ((mode == Mode.IMPLICIT && !isFirst) || commit(consumer)) {
                        records.add(count);
                    }
                    if (isFirst) {
                        joined.countDown();
                        started.await();
                    }
                }
            }
        }
    }
}
