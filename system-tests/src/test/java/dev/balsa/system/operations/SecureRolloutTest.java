package dev.balsa.system.operations;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.StringSerializer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows {@code docs/guides/secure-a-running-cluster.md} while producers with default options send records. */
@Tag("full")
class SecureRolloutTest {
    private static final long SEND_INTERVAL_MS = 10;
    private static final String READ = "balsa consume orders --from earliest --until-end";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<String, Future<?>> sent = new ConcurrentHashMap<>();

    @Test
    void noSendFailsAndNoRecordIsLost() throws Exception {
        try (var site = newSite()) {
            install(site);
            try (var _ = new Load(site, "old", 9092, Map.of())) {
                step(site, "Accept TLS between brokers", "[1, 2, 3], one at a time, with peer.ssl.mode=prefer");
                step(site, "Use TLS between brokers", "[1, 2, 3], one at a time, with peer.ssl.mode=require");
                step(site, "Add secure listeners", "on the listeners GRPC, KAFKA, HTTP;");
                site.run(site.runbook("Create users and ACLs"));
                assertListed(site, "GRPC .* User:ANONYMOUS +old +\\d+ +now", "KAFKA .* User:ANONYMOUS +old +\\d+ +now");
            }
            try (var _ = new Load(site, "new", 9093, credentials())) {
                assertListed(
                        site,
                        "GRPC .* old +0 +\\d+ s ago",
                        "KAFKA .* old +0 +\\d+ s ago",
                        "GRPC_TLS .* User:shop +new .* now",
                        "KAFKA_TLS .* User:shop +new .* now");
                step(site, "Close the old listeners", "[1, 2, 3], one at a time, with authorization.enable=true");
                assertFalse(step(site, "Enforce the ACLs", "").contains("partly secured"));
            }

            String logged = site.run("grep -h would-deny ?/server.log");
            assertTrue(logged.contains("User:ANONYMOUS") && !logged.contains("User:shop"), logged);
            assertAllStored(site);
            String denial = site.run(READ + " --user shop --password-file shop.password 2>&1 || true");
            assertTrue(denial.contains("TOPIC_AUTHORIZATION_FAILED"), denial);
        }
    }

    @Test
    void goingBackFailsNoSendAndLosesNoRecord() throws Exception {
        try (var site = newSite()) {
            install(site);
            secureAtOnce(site);
            try (var _ = new Load(site, "new", 9093, credentials())) {
                step(site, "Reopen the old listeners", "on the listeners GRPC, KAFKA, HTTP;");
            }
            try (var _ = new Load(site, "old", 9092, Map.of())) {
                step(site, "Remove the secure listeners", "[1, 2, 3], one at a time, with peer.ssl.mode=require");
                assertFalse(step(site, "Turn off TLS between brokers", "").contains("partly secured"));
            }
            assertAllStored(site);
        }
    }

    private RunbookSite newSite() throws IOException {
        return new RunbookSite(directory, Duration.ofMinutes(5), "docs/guides/secure-a-running-cluster.md");
    }

    private static void install(RunbookSite site) throws Exception {
        site.run("for sample in ?/opt/balsa/conf/*; do echo journal.file.bytes=4MiB >> $sample; done");
        assertFalse(site.run(site.runbook("Install three nodes")).contains("partly secured"));
        site.run("balsa topic create orders --partitions 3\n" + site.runbook("Issue certificates"));
    }

    /** Applies the options of all five steps while the brokers are stopped. */
    private static void secureAtOnce(RunbookSite site) throws Exception {
        site.run("for host in host1 host2 host3; do ssh $host systemctl stop balsa; done");
        site.run("systemctl() { :; }; balsa() { :; }\n"
                + site.runbook("Restart one node at a time")
                + site.runbook("Accept TLS between brokers")
                + site.runbook("Use TLS between brokers")
                + site.runbook("Add secure listeners")
                + site.runbook("Close the old listeners")
                + site.runbook("Enforce the ACLs"));
        site.run("for host in host1 host2 host3; do ssh $host systemctl start balsa; done");
        site.run(site.runbook("Create users and ACLs")
                .replace("balsa user set", "until balsa cluster health; do sleep 1; done; balsa user set"));
    }

    private void assertAllStored(RunbookSite site) throws Exception {
        assertIterableEquals(
                new TreeSet<>(sent.keySet()), site.run(READ).lines().sorted().toList());
    }

    /** Returns the last output of the health command. */
    private static String step(RunbookSite site, String heading, String nextStep) throws Exception {
        String output = site.run(site.runbook("Restart one node at a time") + site.runbook(heading));
        String health = output.substring(output.lastIndexOf("healthy: "));
        assertTrue(health.contains(nextStep), health);
        return health;
    }

    private static void assertListed(RunbookSite site, String... rows) throws Exception {
        String clients = site.run(site.runbook("Move the clients"));
        for (String row : rows) {
            assertTrue(clients.lines().anyMatch(line -> line.strip().matches(row)), row + " in\n" + clients);
        }
    }

    private Map<String, String> credentials() throws IOException {
        return Map.of(
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                directory.resolve("tls/ca.pem").toString(),
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"shop\" password=\"%s\";"
                        .formatted(Files.readString(directory.resolve("shop.password"))
                                .strip()));
    }

    /** A gRPC and a Kafka producer. Closing it fails unless every send has succeeded. */
    private final class Load implements AutoCloseable {
        private final BalsaProducer<String, String> grpc;
        private final KafkaProducer<byte[], byte[]> kafka;
        private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        private final Future<?> sending;

        /** @param grpcPort as in the guide, where the Kafka port is 300 higher */
        Load(RunbookSite site, String clientId, int grpcPort, Map<String, String> security) throws Exception {
            Map<String, Object> options = new HashMap<>(security);
            options.put("client.id", clientId);
            options.put("bootstrap.servers", addresses(site, grpcPort));
            grpc = new BalsaProducer<>(options, new StringSerializer(), new StringSerializer());
            options.put("bootstrap.servers", addresses(site, grpcPort + 300));
            kafka = new KafkaProducer<>(options, new ByteArraySerializer(), new ByteArraySerializer());
            send();
            grpc.flush();
            kafka.flush();
            sending = timer.scheduleWithFixedDelay(this::send, 0, SEND_INTERVAL_MS, TimeUnit.MILLISECONDS);
        }

        private static String addresses(RunbookSite site, int port) throws Exception {
            return site.run("echo host{1,2,3}:" + port + " | to_loopback")
                    .strip()
                    .replace(' ', ',');
        }

        private void send() {
            String first = "grpc-" + sent.size();
            sent.put(first, grpc.send(new ProducerRecord<>("orders", first, first)));
            String second = "kafka-" + sent.size();
            byte[] bytes = second.getBytes(StandardCharsets.UTF_8);
            sent.put(
                    second, kafka.send(new org.apache.kafka.clients.producer.ProducerRecord<>("orders", bytes, bytes)));
        }

        @Override
        public void close() {
            timer.close();
            grpc.close();
            kafka.close();
            assertNotEquals(
                    Future.State.FAILED,
                    sending.state(),
                    () -> sending.exceptionNow().toString());
            sent.forEach((value, result) -> assertDoesNotThrow(() -> result.get(), value));
        }
    }
}
