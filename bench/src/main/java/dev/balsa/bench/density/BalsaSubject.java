package dev.balsa.bench.density;

import dev.balsa.bench.Await;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.TopicDescription;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The brokers of any Balsa distribution, old ones included, as its own {@code balsa up} starts them. */
final class BalsaSubject implements Subject {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Path distribution;
    private final Path state;
    private final PortBlock ports = PortBlock.reserve();
    private final String bootstrap = IntStream.range(0, BROKERS)
            .mapToObj(i -> "127.0.0.1:" + (ports.first() + i))
            .collect(Collectors.joining(","));
    private final BalsaAdmin admin = new BalsaAdmin(Map.of("bootstrap.servers", bootstrap));
    private final List<ProcessHandle> started = new CopyOnWriteArrayList<>();
    private @Nullable BalsaProducer<byte[], byte[]> producer;

    BalsaSubject(Path distribution, Path state) throws IOException {
        this.distribution = distribution;
        this.state = Files.createDirectories(state);
        Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(this::killAll));
    }

    /** Starts the brokers that are not running. */
    @Override
    public void start() throws IOException {
        List<String> command =
                new ArrayList<>(List.of(distribution.resolve("bin/balsa").toString(), "up"));
        if (started.isEmpty()) {
            command.addAll(List.of("--port", Integer.toString(ports.first())));
        }
        Path log = state.resolve("up.log");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("BALSA_STATE", state.toString());
        int exitCode = builder.start().onExit().join().exitValue();
        if (Files.exists(directory())) {
            pids().forEach(pid -> ProcessHandle.of(pid).ifPresent(started::add));
        }
        if (exitCode != 0) {
            throw new IOException("balsa up failed: " + Files.readString(log));
        }
    }

    @Override
    public Path directory() {
        return state.resolve("cluster");
    }

    @Override
    public List<Long> pids() throws IOException {
        List<Long> pids = new ArrayList<>();
        for (int id = 1; id <= BROKERS; id++) {
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(directory().resolve("broker-" + id), "*pid")) {
                for (Path file : files) {
                    pids.add(Long.valueOf(Files.readString(file).split("\\s", -1)[0]));
                }
            }
        }
        return pids;
    }

    @Override
    public void createTopic(String name, int partitions) {
        if (!hasLeaders(admin.createTopic(new NewTopic(name, partitions, BROKERS)))) {
            Await.untilRemote("the leaders of " + name, TIMEOUT, () -> hasLeaders(admin.describeTopic(name)));
        }
    }

    private static boolean hasLeaders(TopicDescription topic) {
        return topic.partitions().stream().allMatch(partition -> partition.leader() >= 0);
    }

    /** The sum of a topic's leader epochs, which every election raises. */
    long leaderEpochs(String topic) {
        return admin.describeTopic(topic).partitions().stream()
                .mapToLong(partition -> partition.leaderEpoch())
                .sum();
    }

    boolean isHealthy() {
        try {
            return admin.describeCluster().isHealthy();
        } catch (BalsaException e) {
            // A broker is still starting.
            return false;
        }
    }

    @Override
    public void send(String topic, int partition, byte[] value, Consumer<@Nullable Exception> done) {
        if (producer == null) {
            producer = new BalsaProducer<>(
                    Map.of("bootstrap.servers", bootstrap, "acks", "all"),
                    new ByteArraySerializer(),
                    new ByteArraySerializer());
        }
        var _ = producer.send(
                new ProducerRecord<>(topic, partition, null, value), (_, failure) -> done.accept(failure));
    }

    void closeProducer() {
        if (producer != null) {
            producer.close(Duration.ZERO);
            producer = null;
        }
    }

    @Override
    public Reader read(String topic, int partitions) {
        var consumer = new BalsaConsumer<>(
                Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
        consumer.assign(IntStream.range(0, partitions)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList());
        return new Reader() {
            @Override
            public void poll(Duration timeout, Visitor visitor) {
                consumer.poll(timeout)
                        .forEach(record -> visitor.onRecord(
                                record.partition(), record.offset(), Objects.requireNonNull(record.value())));
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public void kill(int broker) throws IOException {
        ProcessHandle.of(pids().get(broker - 1)).ifPresent(ProcessHandle::destroyForcibly);
    }

    /** Kills all brokers at once and waits for them to exit. */
    void killAll() {
        started.forEach(ProcessHandle::destroyForcibly);
        started.forEach(process -> process.onExit().join());
    }

    @Override
    public void close() throws IOException {
        closeProducer();
        admin.close();
        killAll();
        ports.close();
    }
}
