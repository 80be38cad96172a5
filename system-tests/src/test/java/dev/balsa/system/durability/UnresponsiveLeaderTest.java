package dev.balsa.system.durability;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.cluster.ClusterHealth;
import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.chaos.remote.BrokerFaults;
import dev.balsa.chaos.remote.FaultApi;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringDeserializer;
import dev.balsa.client.serialization.StringSerializer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A producer continues, without losing or repeating a record, while its leader is frozen, hangs or exits. */
@Tag("full")
class UnresponsiveLeaderTest {
    private static final Path HOME =
            Path.of("target/clusters/unresponsive-leader").toAbsolutePath();
    private static final List<String> OPTIONS =
            List.of(ProcessCluster.NO_LEADER_BALANCING, "fault.injection.enable=true");
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final List<String> written = new ArrayList<>();

    @Test
    void everyRecordIsWrittenOnce() throws Exception {
        var text = new StringSerializer();
        try (ProcessCluster cluster = ProcessCluster.in(HOME, 3, OPTIONS)) {
            cluster.up();
            try (var admin = new BalsaAdmin(cluster.clientOptions());
                    var producer = new BalsaProducer<>(cluster.clientOptions(), text, text);
                    var faults = FaultApi.at(
                            Map.of(1, cluster.endpoint(1), 2, cluster.endpoint(2), 3, cluster.endpoint(3)))) {
                admin.createTopic(new NewTopic(ORDERS.topic(), 1, 3));
                write(producer);

                int frozen = leaderOnceHealthy(admin);
                cluster.pause(frozen);
                write(producer);
                cluster.resume(frozen);

                int hanging = leaderOnceHealthy(admin);
                faults.inject(hanging, BrokerFaults.pause(), TIMEOUT.toMillis());
                write(producer);
                faults.heal(hanging, List.of());

                int exiting = leaderOnceHealthy(admin);
                faults.inject(exiting, BrokerFaults.kill(), TIMEOUT.toMillis());
                Awaitility.await()
                        .atMost(TIMEOUT)
                        .until(() -> cluster.broker(exiting).running().isEmpty());
                write(producer);
            }
            assertEquals(written, read(cluster));
        }
    }

    private static int leaderOnceHealthy(BalsaAdmin admin) throws IOException {
        ClusterHealth.await(admin, TIMEOUT, ClusterHealth.isComplete(3));
        return admin.describeTopic(ORDERS.topic()).partitions().getFirst().leader();
    }

    private void write(BalsaProducer<String, String> producer) throws Exception {
        for (int i = 0; i < 100; i++) {
            String order = "order " + written.size();
            producer.send(new ProducerRecord<>(ORDERS.topic(), order)).get();
            written.add(order);
        }
    }

    private static List<String> read(ProcessCluster cluster) {
        List<String> orders = new ArrayList<>();
        var text = new StringDeserializer();
        try (var consumer = new BalsaConsumer<>(cluster.clientOptions(), text, text)) {
            consumer.assign(List.of(ORDERS));
            consumer.seekToBeginning(List.of(ORDERS));
            long end = consumer.endOffsets(List.of(ORDERS)).getOrDefault(ORDERS, 0L);
            while (consumer.position(ORDERS) < end) {
                consumer.poll(Duration.ofMillis(200)).forEach(order -> orders.add(String.valueOf(order.value())));
            }
        }
        return orders;
    }
}
