package dev.balsa.bench.scenario;

import dev.balsa.bench.cluster.BalsaCluster;
import dev.balsa.bench.cluster.Client;
import dev.balsa.bench.cluster.Cluster;
import dev.balsa.bench.cluster.ClusterScenario;
import dev.balsa.bench.cluster.KafkaCluster;
import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Machine;
import dev.balsa.bench.runner.Runner;
import dev.balsa.bench.runner.Scenario;
import dev.balsa.bench.runner.Trial;
import dev.balsa.chaos.cluster.ExitHook;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** All trials share one Kafka broker with the backlog, and three Balsa brokers. Each trial starts a new copier. */
@Command(
        name = "mirror",
        description = {
            "balsa mirror and MirrorMaker 2 on the same backlog from Kafka, and the promotion of 1,000 partitions.",
            "Takes about six minutes."
        })
public final class Mirroring extends Scenario {
    private static final String MIRROR_MAKER = "MirrorMaker 2";
    private static final String MIRROR = "balsa mirror";
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 12;
    private static final int PROMOTED_PARTITIONS = 1000;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    @Option(
            names = "--records",
            paramLabel = "N",
            description = "Size of the backlog, in records of about 200 B; 0 for only the promotion.")
    private int records = 8_000_000;

    @Option(names = "--codec", paramLabel = "CODEC", description = "Compression of the source and of both copies.")
    private String codec = "zstd";

    @Option(
            names = "--mirror-maker-heap",
            paramLabel = "SIZE",
            description = "The default is that of its start script.")
    private String mirrorMakerHeap = "2G";

    public Mirroring() {
        super(2);
    }

    private record Side(Cluster cluster, Admin admin) implements AutoCloseable {
        static Side start(Cluster cluster) throws Exception {
            cluster.start();
            return new Side(cluster, Admin.create(new HashMap<>(cluster.clientOptions(Client.KAFKA))));
        }

        String bootstrap(Client client) {
            return cluster.clientOptions(client).getOrDefault("bootstrap.servers", "");
        }

        long records(String topic, int partitions) throws Exception {
            return admin.listOffsets(each(topic, partitions, OffsetSpec.latest())).all().get().values().stream()
                    .mapToLong(end -> end.offset())
                    .sum();
        }

        @Override
        public void close() {
            admin.close(Duration.ZERO);
        }
    }

    @Override
    protected void run(Runner runner) throws IOException {
        runner.once("Backlog", "Kafka", shared -> {
            Path home = shared.directory();
            try (var kafka = new KafkaCluster(home.resolve("kafka"), 1, List.of());
                    var balsa = new BalsaCluster(
                            home.resolve("balsa"),
                            ClusterScenario.BALSA,
                            Cluster.BROKERS,
                            List.of(BalsaCluster.PREALLOCATED_JOURNAL));
                    Side source = Side.start(kafka);
                    Side copy = Side.start(balsa)) {
                shared.add("Records", shared.scaled(records));
                shared.add("Values, MB", fill(source, TOPIC, PARTITIONS, shared.scaled(records)) / 1e6);
                shared.add("Stored, MB", storedMb(source));
                List<String> subjects = records == 0 ? List.of() : List.of(MIRROR_MAKER, MIRROR);
                for (String subject : subjects) {
                    runner.once("Warm-up of the brokers", subject, trial -> copy(trial, source, copy));
                }
                runner.alternate("Copy", subjects, trial -> copy(trial, source, copy));
                runner.alternate("Promotion", List.of(MIRROR), trial -> promote(trial, source, copy));
            }
        });
    }

    /** Writes JSON events, and returns their size in bytes. */
    private long fill(Side source, String topic, int partitions, int count) throws Exception {
        source.cluster.createTopic(topic, partitions, Map.of());
        // Kafka names a leader before that has created its log.
        Await.untilRemote("the logs of " + topic, () -> source.records(topic, partitions) == 0);
        AtomicReference<@Nullable Exception> failure = new AtomicReference<>();
        Map<String, String> options = new HashMap<>(source.cluster.clientOptions(Client.KAFKA));
        options.putAll(Map.of("compression.type", codec, "batch.size", "16384", "linger.ms", "100"));
        SplittableRandom random = new SplittableRandom(1);
        long bytes = 0;
        try (Client.Producer producer = Client.KAFKA.producer(options)) {
            for (int i = 0; i < count; i++) {
                String customer = "customer-" + random.nextInt(1_000_000);
                String event = "{\"sequence\":" + i + ",\"type\":\"order-placed\",\"customer\":\"" + customer
                        + "\",\"trace\":\"" + Long.toHexString(random.nextLong()) + "\",\"items\":[{\"product\":"
                        + random.nextInt(50_000) + ",\"quantity\":" + random.nextInt(10) + ",\"cents\":"
                        + random.nextInt(100_000) + "}],\"currency\":\"EUR\",\"channel\":\"web\"}";
                bytes += event.length();
                producer.send(
                        topic,
                        i % partitions,
                        customer.getBytes(StandardCharsets.UTF_8),
                        event.getBytes(StandardCharsets.UTF_8),
                        error -> failure.compareAndSet(null, error));
            }
            producer.close(Await.TIMEOUT);
        }
        if (source.records(topic, partitions) != count) {
            throw new IOException("Kafka has not stored all records of " + topic, failure.get());
        }
        return bytes;
    }

    private void copy(Trial trial, Side source, Side copy) throws Exception {
        int total = trial.scaled(records);
        copy.cluster.createTopic(TOPIC, PARTITIONS, Map.of());
        Machine.flushPageCache();
        double brokerSeconds = Machine.cpuSeconds(copy.cluster.pids());
        long startNanos = System.nanoTime();
        Process copier = start(
                trial,
                trial.subject().equals(MIRROR)
                        ? mirror(source, copy, TOPIC, "run", "--compression", codec)
                        : mirrorMaker(trial, source, copy));
        try (ExitHook _ = killer(copier)) {
            await(copier, () -> copy.records(TOPIC, PARTITIONS) > 0);
            trial.add("Until the first record, s", Await.secondsSince(startNanos));
            long firstNanos = System.nanoTime();
            long first = copy.records(TOPIC, PARTITIONS);
            await(copier, () -> copy.records(TOPIC, PARTITIONS) >= total / 2);
            long halfNanos = System.nanoTime();
            long half = copy.records(TOPIC, PARTITIONS);
            await(copier, () -> copy.records(TOPIC, PARTITIONS) == total);
            trial.add("From the first record, records/s", (total - first) / Await.secondsSince(firstNanos));
            trial.add("Second half, records/s", (total - half) / Await.secondsSince(halfNanos));
            trial.add("Peak resident memory, MiB", Machine.peakResidentMib(copier.pid()));
            trial.add("CPU time of the copier, s", Machine.cpuSeconds(List.of(copier.pid())));
            trial.add("CPU time of Balsa's brokers, s", Machine.cpuSeconds(copy.cluster.pids()) - brokerSeconds);
            trial.add("Stored, MB", storedMb(copy));
        } finally {
            copy.admin.deleteTopics(copy.admin.listTopics().names().get()).all().get();
        }
    }

    private static double storedMb(Side side) throws Exception {
        return side.admin.describeLogDirs(List.of(1)).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .flatMap(directory -> directory.replicaInfos().entrySet().stream())
                .filter(replica -> replica.getKey().topic().equals(TOPIC))
                .mapToDouble(replica -> replica.getValue().size() / 1e6)
                .sum();
    }

    /** Times the whole command, beside a mirror that has caught up. A group has an offset in every partition. */
    private void promote(Trial trial, Side source, Side copy) throws Exception {
        int partitions = trial.scaled(PROMOTED_PARTITIONS);
        String name = "wide-" + trial.round();
        fill(source, name, partitions, 10 * partitions);
        source.admin
                .alterConsumerGroupOffsets(name, each(name, partitions, new OffsetAndMetadata(5)))
                .all()
                .get();
        Process copier = start(trial, mirror(source, copy, name, "run"));
        try (ExitHook _ = killer(copier)) {
            await(
                    copier,
                    () -> copy.admin
                                    .listConsumerGroupOffsets(name)
                                    .partitionsToOffsetAndMetadata()
                                    .get()
                                    .size()
                            == partitions);
            // The JIT compilers are still busy after the creation of the partitions.
            trial.pause(10);
            trial.time(
                    "Promotion of " + partitions + " partitions",
                    () -> Machine.run(mirror(source, copy, name, "promote").toArray(String[]::new)));
            try (Client.Producer producer = Client.BALSA.producer(copy.cluster.clientOptions(Client.BALSA))) {
                producer.send(name, partitions - 1, new byte[1]).get();
            }
        }
    }

    private static List<String> mirror(Side source, Side copy, String topic, String... arguments) {
        Path launcher = BalsaCluster.distribution(ClusterScenario.BALSA).resolve("bin/balsa");
        List<String> command = new ArrayList<>(List.of(launcher.toString(), "mirror"));
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "--source=" + source.bootstrap(Client.KAFKA),
                "--bootstrap=" + copy.bootstrap(Client.BALSA),
                "--topics=" + topic));
        return command;
    }

    /** The settings are explained in docs/reference/benchmark-method.md. */
    private List<String> mirrorMaker(Trial trial, Side source, Side copy) throws IOException {
        // The source's name is part of the workers' group id, and the previous trial's worker is still a member.
        Path name = trial.directory().getFileName();
        Path file = Files.write(
                trial.directory().resolve("mirror-maker.properties"),
                List.of(
                        "clusters=" + name + ",balsa",
                        name + ".bootstrap.servers=" + source.bootstrap(Client.KAFKA),
                        name + ".consumer.isolation.level=read_committed",
                        name + ".consumer.max.poll.records=5000",
                        name + ".consumer.receive.buffer.bytes=-1",
                        name + "->balsa.enabled=true",
                        "topics=" + TOPIC,
                        "tasks.max=" + Runtime.getRuntime().availableProcessors(),
                        "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
                        "offset-syncs.topic.location=target",
                        "offset.lag.max=10000",
                        "emit.heartbeats.enabled=false",
                        "sync.topic.acls.enabled=false",
                        "balsa.bootstrap.servers=" + copy.bootstrap(Client.KAFKA),
                        "balsa.plugin.discovery=service_load",
                        "balsa.producer.compression.type=" + codec,
                        "balsa.producer.enable.idempotence=true",
                        "balsa.producer.max.in.flight.requests.per.connection=5",
                        "balsa.producer.send.buffer.bytes=-1",
                        "balsa.producer.batch.size=262144",
                        "balsa.producer.linger.ms=100"));
        List<String> command = new ArrayList<>(List.of(Machine.jdkTool("java"), "-Xms256M", "-Xmx" + mirrorMakerHeap));
        command.addAll(KafkaCluster.SCRIPT_JVM_OPTIONS);
        command.addAll(List.of(
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                Files.readString(Path.of(System.getProperty("connect.classpath", "")))
                        .strip(),
                "org.apache.kafka.connect.mirror.MirrorMaker",
                file.toString(),
                "--clusters",
                "balsa"));
        return command;
    }

    private static Process start(Trial trial, List<String> command) throws IOException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(trial.directory().resolve("copier.log").toFile())
                .start();
    }

    private static ExitHook killer(Process copier) {
        return new ExitHook(
                "bench-copier", () -> copier.destroyForcibly().onExit().join());
    }

    private static void await(Process copier, Callable<Boolean> condition) throws IOException {
        Await.poll("the copy", Await.TIMEOUT, POLL_INTERVAL, () -> !copier.isAlive() || condition.call());
        if (!copier.isAlive()) {
            throw new IOException("The copier has exited; see copier.log");
        }
    }

    private static <T> Map<TopicPartition, T> each(String topic, int partitions, T value) {
        return IntStream.range(0, partitions)
                .boxed()
                .collect(Collectors.toMap(partition -> new TopicPartition(topic, partition), _ -> value));
    }
}
