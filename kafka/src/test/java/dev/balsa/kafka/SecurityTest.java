package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClientQuota;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS, SASL, ACLs and quotas on two brokers, so that one of them relays admin requests. */
@Tag("long")
@Timeout(240)
class SecurityTest {
    private static final String PASSWORD = "correct horse";
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));

    private static CertificateAuthority ca;
    private static ECKey tokenKey;
    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        tokenKey = new ECKeyGenerator(Curve.P_256).keyID("key").generate();
        Path jwks = Files.writeString(directory.resolve("jwks.json"), new JWKSet(tokenKey).toString());
        CertificateAuthority.Issued broker = ca.issue("broker", List.of("127.0.0.1"), LATER);
        CertificateAuthority.Issued root = ca.issue("admin", List.of(), LATER);
        String trusted = ca.certificateFile().toString();
        Map<String, String> options = new HashMap<>();
        options.put("ssl.certificate.location", broker.certificate().toString());
        options.put("ssl.key.location", broker.key().toString());
        options.put("ssl.ca.location", trusted);
        options.put("peer.ssl.ca.location", trusted);
        options.put("peer.ssl.allowed.names", "broker");
        options.put("authentication.methods", "certificate,password,jwt");
        options.put("jwt.jwks.url", jwks.toUri().toString());
        options.put("jwt.issuer", "issuer");
        options.put("jwt.audience", "balsa");
        options.put("authorization.enable", "true");
        options.put("super.users", "User:admin");
        cluster = new KafkaTestCluster(directory, 2, options);

        Map<String, Object> certificate = tls("SSL");
        certificate.put("ssl.keystore.type", "PEM");
        certificate.put(
                "ssl.keystore.location",
                Files.writeString(
                                directory.resolve("admin.pem"),
                                Files.readString(root.key()) + Files.readString(root.certificate()))
                        .toString());
        admin = cluster.admin(certificate);
        certificate.put("bootstrap.servers", cluster.grpcBootstrap());
        balsa = new BalsaAdmin(certificate);
    }

    @AfterAll
    static void stop() {
        admin.close();
        balsa.close();
        cluster.close();
    }

    private static Map<String, Object> tls(String protocol) {
        return new HashMap<>(Map.of(
                "security.protocol",
                protocol,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.certificateFile().toString()));
    }

    private static Map<String, Object> sasl(String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, Object> options = tls("SASL_SSL");
        options.put("sasl.mechanism", mechanism);
        options.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(module, user, password));
        return options;
    }

    private static AclBinding allow(String user, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, user, PatternType.PREFIXED),
                new AccessControlEntry("User:" + user, "127.0.0.1", operation, AclPermissionType.ALLOW));
    }

    /** Creates a user, and a topic of the same name on which it has the operations. */
    private static void addUser(String name, AclOperation... operations) throws Exception {
        balsa.security().setUser(name, PASSWORD);
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 2))).all().get();
        admin.createAcls(Stream.of(operations)
                        .map(operation -> allow(name, operation))
                        .toList())
                .all()
                .get();
    }

    private static void assertFails(Class<? extends Exception> expected, Future<?> future) {
        assertInstanceOf(
                expected, assertThrows(ExecutionException.class, future::get).getCause());
    }

    private static RawClient connect(int broker) throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        try (InputStream pem = Files.newInputStream(ca.certificateFile())) {
            trusted.setCertificateEntry(
                    "ca", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return new RawClient(context.getSocketFactory().createSocket("127.0.0.1", cluster.kafkaPort(broker)));
    }

    private static SaslAuthenticateResponseData login(RawClient client, String mechanism, String token)
            throws IOException {
        assertEquals(
                0,
                client.call(new SaslHandshakeRequestData().setMechanism(mechanism), 1, SaslHandshakeResponseData.class)
                        .errorCode());
        return client.call(
                new SaslAuthenticateRequestData().setAuthBytes(token.getBytes(StandardCharsets.UTF_8)),
                2,
                SaslAuthenticateResponseData.class);
    }

    private static List<String> topics(RawClient client) throws IOException {
        return client.call(new MetadataRequestData().setTopics(null), 12, MetadataResponseData.class).topics().stream()
                .map(MetadataResponseTopic::name)
                .toList();
    }

    private static void assertRejectsMetadata(RawClient client) throws IOException {
        client.send(RawClient.frame(new MetadataRequestData(), 12));
        assertNull(client.receiveOrClosed());
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    void aPasswordGivesAccessToTheUsersTopicsOnly(String mechanism) throws Exception {
        String user = mechanism.toLowerCase(Locale.ROOT);
        addUser(user, AclOperation.READ, AclOperation.WRITE);
        try (var producer = cluster.producer(sasl(mechanism, user, PASSWORD))) {
            producer.send(new ProducerRecord<>(user, "x".repeat(500_000))).get();
            assertFails(TopicAuthorizationException.class, producer.send(new ProducerRecord<>("foreign", "x")));
        }
        assertEquals(
                1,
                cluster.read(new TopicPartition(user, 0), 1, sasl(mechanism, user, PASSWORD))
                        .size());
        for (var wrong : List.of(sasl(mechanism, user, "wrong"), sasl(mechanism, "absent", PASSWORD))) {
            try (Admin intruder = cluster.admin(wrong)) {
                assertFails(
                        SaslAuthenticationException.class, intruder.listTopics().names());
            }
        }
    }

    @Test
    void nothingIsServedWithoutALogin() throws Exception {
        try (RawClient anonymous = connect(1);
                RawClient halfway = connect(1);
                RawClient rejected = connect(1);
                RawClient large = connect(1);
                RawClient plaintext = new RawClient(cluster.kafkaPort(1))) {
            assertRejectsMetadata(anonymous);
            assertEquals(
                    0,
                    login(halfway, "SCRAM-SHA-256", "n,,n=" + existingUser() + ",r=nonce")
                            .errorCode());
            assertRejectsMetadata(halfway);
            assertEquals(
                    Errors.SASL_AUTHENTICATION_FAILED.code(),
                    login(rejected, "PLAIN", "admin\0halfway\0" + PASSWORD).errorCode());
            assertNull(rejected.receiveOrClosed());
            large.send(ByteBuffer.allocate(4).putInt(1 << 20).array());
            assertNull(large.receiveOrClosed());
            assertThrows(IOException.class, () -> topics(plaintext));
        }
    }

    @Test
    void theScramNonceOfAnOldLibrdkafkaIsNotReportedAsAWrongPassword() throws Exception {
        balsa.security().setUser("dated", PASSWORD);
        eventually(() -> {
            try (RawClient client = connect(1)) {
                byte[] challenge =
                        login(client, "SCRAM-SHA-256", "n,,n=dated,r=own").authBytes();
                String nonce = new String(challenge, StandardCharsets.UTF_8).replaceFirst("^r=([^,]*).*", "$1");
                byte[] proof = ("c=biws,r=own" + nonce + ",p=AAAA").getBytes(StandardCharsets.UTF_8);
                String message = client.call(
                                new SaslAuthenticateRequestData().setAuthBytes(proof),
                                2,
                                SaslAuthenticateResponseData.class)
                        .errorMessage();
                assertTrue(message.contains("librdkafka before 2.6.1"), message);
            }
        });
    }

    private static String existingUser() {
        balsa.security().setUser("halfway", PASSWORD);
        return "halfway";
    }

    @Test
    void aRelayedRequestKeepsItsPrincipal() throws Exception {
        addUser("maker", AclOperation.CREATE);
        for (int broker = 1; broker <= 2; broker++) {
            var create = new CreateTopicsRequestData();
            for (String name : List.of("maker-" + broker, "foreign-" + broker)) {
                create.topics()
                        .add(new CreatableTopic()
                                .setName(name)
                                .setNumPartitions(1)
                                .setReplicationFactor((short) 1));
            }
            try (RawClient client = connect(broker)) {
                assertEquals(0, login(client, "PLAIN", "\0maker\0" + PASSWORD).errorCode());
                assertEquals(
                        List.of(Errors.NONE, Errors.TOPIC_AUTHORIZATION_FAILED),
                        client.call(create, 7, CreateTopicsResponseData.class).topics().stream()
                                .map(topic -> Errors.forCode(topic.errorCode()))
                                .toList());
            }
        }
    }

    @Test
    void deletingAUserEndsItsConnectionWhichUsedTheOldHandshake() throws Exception {
        addUser("leaver", AclOperation.DESCRIBE);
        byte[] token = ("\0leaver\0" + PASSWORD).getBytes(StandardCharsets.UTF_8);
        try (RawClient client = connect(1)) {
            assertEquals(
                    0,
                    client.call(
                                    new SaslHandshakeRequestData().setMechanism("PLAIN"),
                                    0,
                                    SaslHandshakeResponseData.class)
                            .errorCode());
            client.send(ByteBuffer.allocate(4 + token.length)
                    .putInt(token.length)
                    .put(token)
                    .array());
            assertArrayEquals(new byte[0], client.receiveOrClosed());
            eventually(() -> assertEquals(List.of("leaver"), topics(client)));
            balsa.security().deleteUser("leaver");
            eventually(() -> assertRejectsMetadata(client));
        }
    }

    @Test
    void aTokenCanBeRenewedButNotForAnotherUser() throws Exception {
        addUser("bearer", AclOperation.DESCRIBE);
        try (RawClient client = connect(1)) {
            assertTrue(login(client, "OAUTHBEARER", bearer("bearer")).sessionLifetimeMs() > 0);
            assertEquals(0, login(client, "OAUTHBEARER", bearer("bearer")).errorCode());
            eventually(() -> assertEquals(List.of("bearer"), topics(client)));
            assertEquals(
                    Errors.SASL_AUTHENTICATION_FAILED.code(),
                    login(client, "OAUTHBEARER", bearer("admin")).errorCode());
            assertNull(client.receiveOrClosed());
        }
    }

    @Test
    void anExpiredTokenEndsIdleWaitingAndBusyConnections() throws Exception {
        addUser("expiring", AclOperation.READ);
        var fetch = new FetchRequestData().setMaxWaitMs(30_000).setMinBytes(1).setMaxBytes(1_000);
        fetch.topics()
                .add(new FetchTopic()
                        .setTopic("expiring")
                        .setPartitions(List.of(new FetchPartition().setPartitionMaxBytes(1_000))));
        int leader = admin.describeTopics(List.of("expiring"))
                .allTopicNames()
                .get()
                .get("expiring")
                .partitions()
                .getFirst()
                .leader()
                .id();
        try (RawClient idle = connect(1);
                RawClient waiting = connect(leader);
                RawClient busy = connect(1);
                RawClient renewed = connect(1)) {
            // Brokers allow for 30 s of clock skew.
            String token = bearer("expiring", Instant.now().minusSeconds(22));
            for (RawClient client : List.of(idle, waiting, busy, renewed)) {
                assertEquals(0, login(client, "OAUTHBEARER", token).errorCode());
            }
            assertEquals(0, login(renewed, "OAUTHBEARER", bearer("expiring")).errorCode());
            waiting.send(RawClient.frame(fetch, 12));

            eventually(() -> assertRejectsMetadata(busy));
            assertNull(idle.receiveOrClosed());
            assertNull(waiting.receiveOrClosed());
            assertEquals(List.of("expiring"), topics(renewed));
        }
    }

    private static String bearer(String user) throws Exception {
        return bearer(user, LATER);
    }

    private static String bearer(String user, Instant expiry) throws Exception {
        var token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("key").build(),
                new JWTClaimsSet.Builder()
                        .subject(user)
                        .issuer("issuer")
                        .audience("balsa")
                        .expirationTime(Date.from(expiry))
                        .build());
        token.sign(new ECDSASigner(tokenKey));
        return "n,,\1auth=Bearer " + token.serialize() + "\1\1";
    }

    @Test
    void listsAndDeletesAclsByKafkasFilters() throws Exception {
        addUser("listed", AclOperation.READ, AclOperation.WRITE);
        var covering = new ResourcePatternFilter(ResourceType.TOPIC, "listed-orders", PatternType.MATCH);
        var writes = new AclBindingFilter(
                covering, new AccessControlEntryFilter(null, null, AclOperation.WRITE, AclPermissionType.ANY));
        assertEquals(
                List.of(allow("listed", AclOperation.WRITE)),
                List.copyOf(admin.deleteAcls(List.of(writes)).all().get()));
        assertEquals(
                List.of(allow("listed", AclOperation.READ)),
                List.copyOf(admin.describeAcls(new AclBindingFilter(covering, AccessControlEntryFilter.ANY))
                        .values()
                        .get()));
        try (Admin user = cluster.admin(sasl("PLAIN", "listed", PASSWORD))) {
            assertFails(
                    ClusterAuthorizationException.class,
                    user.createAcls(List.of(allow("listed", AclOperation.ALL))).all());
            assertFails(
                    TopicAuthorizationException.class,
                    user.describeConfigs(List.of(new ConfigResource(ConfigResource.Type.TOPIC, "listed")))
                            .all());
        }
    }

    @Test
    void deletingAclsNeedsTheRightToAlterThemEvenIfNoneMatches() throws Exception {
        balsa.security().setUser("auditor", PASSWORD);
        admin.createAcls(List.of(new AclBinding(
                        new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                        new AccessControlEntry("User:auditor", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW))))
                .all()
                .get();
        AclBindingFilter none = allow("absent", AclOperation.READ).toFilter();
        try (Admin user = cluster.admin(sasl("PLAIN", "auditor", PASSWORD))) {
            assertTrue(user.describeAcls(none).values().get().isEmpty());
            assertFails(
                    ClusterAuthorizationException.class,
                    user.deleteAcls(List.of(none)).all());
        }
        assertTrue(admin.deleteAcls(List.of(none)).all().get().isEmpty());
    }

    @Test
    void descriptionsListTheAuthorizedOperations() throws Exception {
        addUser("curious", AclOperation.READ);
        try (Admin user = cluster.admin(sasl("PLAIN", "curious", PASSWORD))) {
            assertEquals(
                    Set.of(AclOperation.READ, AclOperation.DESCRIBE),
                    user.describeTopics(
                                    List.of("curious"), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                            .allTopicNames()
                            .get()
                            .get("curious")
                            .authorizedOperations());
            assertEquals(
                    Set.of(),
                    user.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true))
                            .authorizedOperations()
                            .get());
        }
    }

    @Test
    void describingOptionsNeedsNoOtherRight() throws Exception {
        addUser("tuner", AclOperation.DESCRIBE_CONFIGS);
        var topic = new ConfigResource(ConfigResource.Type.TOPIC, "tuner");
        try (Admin user = cluster.admin(sasl("PLAIN", "tuner", PASSWORD))) {
            assertEquals(
                    "delete",
                    user.describeConfigs(List.of(topic))
                            .all()
                            .get()
                            .get(topic)
                            .get("cleanup.policy")
                            .value());
        }
    }

    @Test
    void aQuotaHoldsAProducerBack() throws Exception {
        addUser("greedy", AclOperation.WRITE);
        balsa.security().setQuota(new ClientQuota("User:greedy", OptionalLong.of(100_000), OptionalLong.empty()));
        try (var producer = cluster.producer(sasl("PLAIN", "greedy", PASSWORD))) {
            producer.send(new ProducerRecord<>("greedy", "first")).get();
            long startNanos = System.nanoTime();
            Future<RecordMetadata> last = null;
            for (int i = 0; i < 50; i++) {
                last = producer.send(new ProducerRecord<>("greedy", "x".repeat(10_000)));
            }
            assertEquals(50, last.get().offset());
            // 500 kB at 100 kB/s, less one second of burst and the last request. A slow machine only takes longer.
            assertTrue(System.nanoTime() - startNanos > TimeUnit.SECONDS.toNanos(3));
        }
    }

    @Test
    void aThrottledProducerThatReconnectsLeavesMemoryForOthers() throws Exception {
        addUser("hoarder", AclOperation.WRITE);
        addUser("bystander", AclOperation.WRITE);
        balsa.security().setQuota(new ClientQuota("User:hoarder", OptionalLong.of(1_024), OptionalLong.empty()));
        var write = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
        var records = MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[900_000]));
        write.topicData()
                .add(new TopicProduceData()
                        .setName("hoarder")
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        AtomicInteger leader = new AtomicInteger();
        eventually(() -> {
            leader.set(leader.get() % 2 + 1);
            try (RawClient client = connect(leader.get())) {
                assertEquals(0, login(client, "PLAIN", "\0hoarder\0" + PASSWORD).errorCode());
                assertTrue(client.call(write, 9, ProduceResponseData.class).throttleTimeMs() > 600_000);
            }
        });

        // Together, more than the broker's memory for requests.
        for (int i = 0; i < 80; i++) {
            try (RawClient client = connect(leader.get())) {
                assertEquals(0, login(client, "PLAIN", "\0hoarder\0" + PASSWORD).errorCode());
                client.send(RawClient.frame(write, 9));
            }
        }

        try (RawClient client = connect(leader.get())) {
            assertEquals(0, login(client, "PLAIN", "\0bystander\0" + PASSWORD).errorCode());
            write.topicData().forEach(topic -> topic.setName("bystander"));
            assertEquals(0, client.call(write, 9, ProduceResponseData.class).throttleTimeMs());
        }
    }

    @Test
    void validatingNewPartitionsNeedsTheRightToAddThem() throws Exception {
        addUser("viewer", AclOperation.DESCRIBE);
        try (Admin user = cluster.admin(sasl("PLAIN", "viewer", PASSWORD))) {
            assertFails(
                    TopicAuthorizationException.class,
                    user.createPartitions(
                                    Map.of("viewer", NewPartitions.increaseTo(2)),
                                    new CreatePartitionsOptions().validateOnly(true))
                            .all());
        }
    }
}
