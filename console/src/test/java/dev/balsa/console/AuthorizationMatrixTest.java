package dev.balsa.console;

import static dev.balsa.client.admin.AclBinding.Operation.ALL;
import static dev.balsa.client.admin.AclBinding.Operation.ALTER;
import static dev.balsa.client.admin.AclBinding.Operation.DESCRIBE;
import static dev.balsa.client.admin.AclBinding.Operation.READ;
import static dev.balsa.client.admin.AclBinding.Operation.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.Operation;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.OffsetAndMetadata;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Requests every route from both brokers, so also relayed: without credentials, with every right but the needed one,
 * and with only that.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AuthorizationMatrixTest {
    private static final String PASSWORD = "secret";
    private static final Set<String> LISTINGS = Set.of("/api/groups", "/api/transactions");

    private record Right(Operation operation, ResourceType type, String name) {
        AclBinding grantedTo(String user) {
            return AclBinding.allow("User:" + user, operation, type, name);
        }

        String user(String prefix) {
            return prefix + "-" + operation + "-" + type;
        }
    }

    private record Rule(String path, String query, Right right) {}

    private static final List<Rule> RULES = List.of(
            new Rule("/api/cluster", "", cluster(DESCRIBE)),
            new Rule("/api/elections", "", cluster(DESCRIBE)),
            new Rule("/api/stats", "", cluster(DESCRIBE)),
            new Rule("/api/broker/stats", "", cluster(DESCRIBE)),
            new Rule("/api/faults", "", cluster(DESCRIBE)),
            new Rule("/api/broker/faults", "", cluster(DESCRIBE)),
            new Rule("/metrics", "", cluster(DESCRIBE)),
            new Rule("/api/topic", "topic=orders&partition=0", topic(DESCRIBE)),
            new Rule("/api/produce", "topic=orders&partition=0", topic(WRITE)),
            new Rule("/api/records", "topic=orders&partition=0", topic(READ)),
            new Rule("/api/record", "topic=orders&partition=0&offset=0", topic(READ)),
            new Rule("/api/record/value", "topic=orders&partition=0&offset=0", topic(READ)),
            new Rule("/api/groups", "", group(DESCRIBE)),
            new Rule("/api/group", "group=billing", group(DESCRIBE)),
            new Rule("/api/group/lag", "group=billing", group(DESCRIBE)),
            new Rule("/api/transactions", "", id(DESCRIBE)),
            new Rule("/api/transaction", "id=payments", id(DESCRIBE)),
            new Rule("/api/transaction/abort", "id=payments", id(WRITE)),
            new Rule("/api/faults/inject", "broker=2&leaseMs=1", cluster(ALTER)),
            new Rule("/api/faults/heal", "broker=2&id=99", cluster(ALTER)));

    private LocalCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        CertificateAuthority authority = CertificateAuthority.openOrCreate(directory.resolve("certificates"));
        CertificateAuthority.Issued broker =
                authority.issue("broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(365)));
        String trusted = authority.certificateFile().toString();
        cluster = new LocalCluster(directory, 2);
        for (int id = 1; id <= 2; id++) {
            cluster.start(
                    id,
                    Map.of(
                            "ssl.certificate.location",
                            broker.certificate().toString(),
                            "ssl.key.location",
                            broker.key().toString(),
                            "peer.ssl.ca.location",
                            trusted,
                            "http.ssl.enable",
                            "false",
                            // Broker 2 admits anonymous clients, which the ACLs then deny.
                            "authentication.methods",
                            id == 1 ? "password" : "password,anonymous",
                            "authorization.enable",
                            "true",
                            "fault.injection.enable",
                            "true",
                            "bootstrap.admin.password.file",
                            Files.writeString(directory.resolve("password"), PASSWORD)
                                    .toString()));
        }
        cluster.awaitReady();
        Map<String, Object> options = cluster.clientOptions(Map.of(
                "security.protocol",
                "SASL_SSL",
                "ssl.ca.location",
                trusted,
                "sasl.mechanism",
                "PLAIN",
                "sasl.username",
                "admin",
                "sasl.password",
                PASSWORD));
        try (BalsaAdmin admin = new BalsaAdmin(options)) {
            admin.createTopic(new NewTopic("orders", 1, 0));
            for (Right right : RULES.stream().map(Rule::right).distinct().toList()) {
                List<AclBinding> acls = new ArrayList<>(List.of(
                        right.grantedTo(right.user("only")),
                        right.grantedTo(right.user("without")).denied()));
                for (ResourceType type : ResourceType.values()) {
                    acls.add(new Right(ALL, type, "*").grantedTo(right.user("without")));
                }
                admin.security().createAcls(acls);
                admin.security().setUser(right.user("only"), PASSWORD);
                admin.security().setUser(right.user("without"), PASSWORD);
            }
            // A group's description needs the right to its topics as well.
            admin.security()
                    .createAcls(
                            List.of(topic(DESCRIBE).grantedTo(group(DESCRIBE).user("only"))));
        }
        Map<String, Object> producing = new HashMap<>(options);
        producing.put("transactional.id", "payments");
        try (var producer = new BalsaProducer<>(producing, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("orders", new byte[1])).get();
            producer.commitTransaction();
        }
        options.put("group.id", "billing");
        try (var consumer = new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            TopicPartition partition = new TopicPartition("orders", 0);
            consumer.assign(List.of(partition));
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(0)));
        }
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void everyRouteHasARule() {
        Set<String> paths = new TreeSet<>(Routes.ALL.stream().map(Route::path).toList());
        paths.add("/metrics");
        assertEquals(paths, new TreeSet<>(RULES.stream().map(Rule::path).toList()));
    }

    @Test
    void probesAndThePageNeedNoCredentials() throws Exception {
        for (String path : List.of("/healthz", "/readyz", "/")) {
            LocalCluster.eventually(() -> assertEquals(200, cluster.get(1, path).status(), path));
        }
    }

    @Test
    void aWrongPasswordIsChallengedAgain() throws Exception {
        Reply reply = send(1, RULES.getFirst(), "stranger");
        assertEquals("401 CREDENTIALS_INVALID", reply.error());
        assertTrue(reply.head().contains("WWW-Authenticate: Basic"), reply::head);
    }

    @TestFactory
    Stream<DynamicTest> everyRouteObeysItsRule() {
        return RULES.stream()
                .map(rule -> DynamicTest.dynamicTest(rule.path(), () -> {
                    boolean isListing = LISTINGS.contains(rule.path());
                    for (int broker : List.of(1, 2)) {
                        LocalCluster.eventually(() -> {
                            Reply allowed = send(broker, rule, rule.right().user("only"));
                            assertEquals(200, allowed.status(), allowed::text);
                            assertFalse(allowed.text().contains("is not allowed"), allowed::text);
                            assertTrue(
                                    !isListing
                                            || allowed.text()
                                                    .contains(rule.right().name()),
                                    allowed::text);
                        });
                        Reply anonymous = send(broker, rule, "");
                        Reply denied = send(broker, rule, rule.right().user("without"));
                        assertEquals(isListing && broker == 2 ? 200 : 401, anonymous.status(), anonymous::text);
                        assertEquals(anonymous.status() == 401, anonymous.head().contains("WWW-Authenticate: Basic"));
                        assertEquals(isListing ? 200 : 403, denied.status(), denied::text);
                        assertFalse(isListing
                                && (anonymous.text() + denied.text())
                                        .contains(rule.right().name()));
                    }
                }));
    }

    private Reply send(int broker, Rule rule, String user) throws IOException {
        Route route = Routes.find(rule.path());
        boolean isPost = route != null && route.changesState();
        String credentials =
                Base64.getEncoder().encodeToString((user + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8));
        String body = rule.path().equals("/api/faults/inject") ? "{\"kind\": \"delay-syncs\", \"amount\": 1}" : "{}";
        return Reply.request(
                cluster.httpPort(broker),
                (isPost ? "POST " : "GET ") + rule.path() + "?" + rule.query(),
                isPost ? body : "",
                "Host: localhost",
                "Content-Type: application/json",
                user.isEmpty() ? "Accept: */*" : "Authorization: Basic " + credentials);
    }

    private static Right topic(Operation operation) {
        return new Right(operation, ResourceType.TOPIC, "orders");
    }

    private static Right group(Operation operation) {
        return new Right(operation, ResourceType.GROUP, "billing");
    }

    private static Right id(Operation operation) {
        return new Right(operation, ResourceType.TRANSACTIONAL_ID, "payments");
    }

    private static Right cluster(Operation operation) {
        return new Right(operation, ResourceType.CLUSTER, AclBinding.CLUSTER_NAME);
    }
}
