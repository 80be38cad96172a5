package dev.balsa.bench.leaderkills;

import dev.balsa.bench.Await;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClusterDescription;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.PartitionDescription;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** Brokers of the built distribution, as {@code balsa up} starts them. */
final class BalsaUnderTest implements ClusterUnderTest {
    private static final int BROKERS = 3;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ProcessCluster processes;
    private final BalsaAdmin admin;
    private final BalsaProducer<byte[], byte[]> producer;
    private final @Nullable KafkaSender kafka;

    /** @param usesKafkaClient whether to write with Kafka's producer, through the Kafka listener */
    BalsaUnderTest(Path directory, boolean usesKafkaClient) throws IOException {
        this.processes = ProcessCluster.in(directory, BROKERS, List.of(ProcessCluster.NO_LEADER_BALANCING));
        this.kafka = usesKafkaClient ? new KafkaSender(processes.kafkaBootstrap()) : null;
        this.admin = new BalsaAdmin(Map.of("bootstrap.servers", processes.bootstrap()));
        this.producer = new BalsaProducer<>(
                Map.of("bootstrap.servers", processes.bootstrap(), "acks", "all"),
                new ByteArraySerializer(),
                new ByteArraySerializer());
    }

    @Override
    public String name() {
        return kafka == null ? "Balsa" : "Balsa, Kafka's client";
    }

    @Override
    public void start(int partitions) throws IOException {
        processes.up();
        admin.createTopic(new NewTopic(TOPIC, partitions, BROKERS));
        awaitHealthy();
    }

    @Override
    public void send(int partition, byte[] value) throws IOException, InterruptedException {
        if (kafka != null) {
            kafka.send(partition, value);
            return;
        }
        try {
            producer.send(new ProducerRecord<>(TOPIC, partition, null, value)).get();
        } catch (ExecutionException | BalsaException e) {
            throw new IOException(e);
        }
    }

    @Override
    public Map<Integer, Integer> leaders() {
        Map<Integer, Integer> leaders = new HashMap<>();
        for (PartitionDescription one : admin.describeTopic(TOPIC).partitions()) {
            if (one.leader() > 0) {
                leaders.put(one.partition(), one.leader());
            }
        }
        return leaders;
    }

    @Override
    public int controller() {
        return admin.describeCluster().controller();
    }

    @Override
    public void kill(int broker) throws IOException {
        processes.kill(broker);
    }

    @Override
    public void restart(int broker) throws IOException {
        processes.start(broker);
    }

    @Override
    public void freeze(int broker) throws IOException {
        processes.pause(broker);
    }

    @Override
    public void thaw(int broker) throws IOException {
        processes.resume(broker);
    }

    @Override
    public void awaitRecovery(int broker) throws IOException {
        Map<String, String> shortTimeouts = Map.of(
                "bootstrap.servers",
                processes.bootstrap(),
                "request.timeout.ms",
                "500",
                "default.api.timeout.ms",
                "500");
        try (BalsaAdmin probe = new BalsaAdmin(shortTimeouts)) {
            Map<Integer, Long> committed = new HashMap<>();
            for (int other = 1; other <= BROKERS; other++) {
                if (other != broker) {
                    committed(probe, other).forEach((partition, end) -> committed.merge(partition, end, Math::max));
                }
            }
            // Query the broker itself: the controller considers it alive until its session expires.
            Await.untilRemote("broker " + broker + " in sync", TIMEOUT, () -> {
                Map<Integer, Long> caughtUp = committed(probe, broker);
                return committed.entrySet().stream()
                        .allMatch(end -> caughtUp.getOrDefault(end.getKey(), -1L) >= end.getValue());
            });
        }
        awaitHealthy();
    }

    private Map<Integer, Long> committed(BalsaAdmin probe, int broker) {
        Map<Integer, Long> committed = new HashMap<>();
        try {
            probe.listReplicas(processes.endpoint(broker), TOPIC)
                    .forEach(replica -> committed.put(replica.partition().partition(), replica.highWatermark()));
        } catch (BalsaException e) {
            // The broker is not serving yet.
            return Map.of();
        }
        return committed;
    }

    private void awaitHealthy() throws IOException {
        Await.untilRemote("healthy cluster", TIMEOUT, this::isHealthy);
    }

    private boolean isHealthy() {
        try {
            ClusterDescription now = admin.describeCluster();
            return now.brokers().size() == BROKERS && now.isHealthy();
        } catch (BalsaException e) {
            // The cluster is not reachable yet.
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        if (kafka != null) {
            kafka.close();
        }
        producer.close(Duration.ZERO);
        admin.close();
        processes.close();
    }
}
