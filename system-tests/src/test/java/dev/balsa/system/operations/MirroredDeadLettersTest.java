package dev.balsa.system.operations;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.cluster.ProcessCluster;
import dev.balsa.common.record.DeadLetterOrigin;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A dead letter and a Kafka application's copy of it go through a failover to a standby, and back. */
@Tag("full")
@Timeout(600)
class MirroredDeadLettersTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Path home = Path.of("target/clusters/mirrored-dead-letters").toAbsolutePath();

    @Test
    void onlyTheBrokersRecordIsSentBack() throws Exception {
        try (ProcessCluster primary = ProcessCluster.in(home.resolve("primary"), 1, List.of());
                ProcessCluster standby = ProcessCluster.in(home.resolve("standby"), 1, List.of())) {
            primary.up();
            standby.up();
            run(primary, "topic create jobs -p 1");
            run(primary, "topic create dead -p 1");
            primary.balsa(new ByteArrayInputStream("genuine\n".getBytes(StandardCharsets.UTF_8)), "produce", "jobs")
                    .expectSuccess();
            run(primary, "queue create workers jobs --from earliest --dead-letter-topic dead");
            run(primary, "queue receive workers jobs -n 1 --ack reject");
            copyDeadLetter(Map.of("bootstrap.servers", primary.kafkaBootstrap()));

            move(primary, standby);
            run(primary, "topic delete jobs --yes");
            run(primary, "topic delete dead --yes");
            move(standby, primary);

            String summary = run(primary, "queue redrive workers");
            assertTrue(summary.contains("sent back 1 dead letter; skipped 1 as unverified"), summary);
            String values = run(primary, "consume jobs --from earliest --until-end");
            assertTrue(values.endsWith("genuine\ngenuine\n") && !values.contains("forged"), values);
        }
    }

    private static void copyDeadLetter(Map<String, Object> options) throws Exception {
        try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer());
                var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer());
                Admin admin = Admin.create(options)) {
            consumer.assign(List.of(new TopicPartition("dead", 0)));
            consumer.seekToBeginning(List.of());
            ConsumerRecord<String, String> genuine = await().atMost(TIMEOUT)
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofSeconds(1)), records -> !records.isEmpty())
                    .iterator()
                    .next();
            producer.send(new ProducerRecord<>("dead", 0, genuine.key(), "forged", genuine.headers()))
                    .get();

            var topic = new ConfigResource(ConfigResource.Type.TOPIC, "jobs");
            assertNull(
                    admin.describeConfigs(List.of(topic)).all().get().get(topic).get(DeadLetterOrigin.ID_OPTION));
        }
    }

    private void move(ProcessCluster source, ProcessCluster copy) throws Exception {
        String from = " --source " + source.kafkaBootstrap();
        List<String> command = ProcessCluster.launcher();
        command.addAll(List.of(("mirror run --bootstrap " + copy.bootstrap() + from).split(" ", -1)));
        Process mirror = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("mirror.log").toFile())
                .start();
        try {
            await().atMost(TIMEOUT).pollInSameThread().untilAsserted(() -> run(copy, "mirror verify" + from));
        } finally {
            mirror.destroyForcibly().waitFor();
        }
        run(copy, "mirror promote --verify" + from);
    }

    private static String run(ProcessCluster cluster, String command) throws IOException {
        var result = cluster.balsa(command.split(" ", -1));
        result.expectSuccess();
        return result.output();
    }
}
