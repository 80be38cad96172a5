package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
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
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.serialization.StringSerializer;
import dev.balsa.kafka.share.RawMember;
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
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslClient;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** TLS, SASL, ACLs and quotas on two brokers, so that one of them relays admin requests. */
@Tag("full")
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

    @Test
    void creatingATopicDoesNotRevealTheDefaultsOfTheBrokers() throws Exception {
        addUser("creator", AclOperation.CREATE);
        try (Admin creator = cluster.admin(sasl("PLAIN", "creator", PASSWORD))) {
            var created = creator.createTopics(List.of(new NewTopic("creator-2", 1, (short) 2)));
            created.all().get();
            assertFails(TopicAuthorizationException.class, created.config("creator-2"));
        }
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

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256"})
    void aStalePasswordDoesNotBlockTheRightOne(String mechanism) throws Exception {
        String user = "rotated-" + mechanism.toLowerCase(Locale.ROOT);
        addUser(user, AclOperation.DESCRIBE);
        eventually(() -> assertEquals("", loginError(mechanism, user, PASSWORD)));
        for (int i = 0; i < 12; i++) {
            assertEquals("the user name or password is wrong", loginError(mechanism, user, "stale"));
        }
        assertEquals("", loginError(mechanism, user, PASSWORD));
    }

    /** Returns an empty string if the login succeeds. */
    private static String loginError(String mechanism, String user, String password) throws Exception {
        SaslClient sasl = mechanism.equals("PLAIN")
                ? Sasl.createSaslClient(
                        new String[] {mechanism}, null, "kafka", "", Map.of(), credentials(user, password))
                : new ScramSaslClient(
                        org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(mechanism),
                        credentials(user, password));
        try (RawClient client = connect(1)) {
            var response =
                    login(client, mechanism, new String(sasl.evaluateChallenge(new byte[0]), StandardCharsets.UTF_8));
            if (!sasl.isComplete() && response.errorCode() == 0) {
                response = client.call(
                        new SaslAuthenticateRequestData().setAuthBytes(sasl.evaluateChallenge(response.authBytes())),
                        2,
                        SaslAuthenticateResponseData.class);
            }
            return response.errorCode() == 0 ? "" : response.errorMessage();
        }
    }

    private static CallbackHandler credentials(String user, String password) {
        return callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName(user);
                } else if (callback instanceof PasswordCallback secret) {
                    secret.setPassword(password.toCharArray());
                }
            }
        };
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
    void updatingFeaturesNeedsARightOnTheCluster() throws Exception {
        addUser("upgrader", AclOperation.ALL);
        var updates = Map.of("group.version", new FeatureUpdate((short) 1, FeatureUpdate.UpgradeType.UPGRADE));
        try (Admin user = cluster.admin(sasl("PLAIN", "upgrader", PASSWORD))) {
            assertFails(
                    ClusterAuthorizationException.class,
                    user.updateFeatures(updates, new UpdateFeaturesOptions()).all());
        }
        admin.updateFeatures(updates, new UpdateFeaturesOptions()).all().get();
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
    void aClientIdQuotaHoldsBackKafkaAndGrpcClients() throws Exception {
        addUser("metered", AclOperation.WRITE, AclOperation.READ);
        admin.alterClientQuotas(List.of(quota("client-id", "slow", "producer_byte_rate", 100_000.0)))
                .all()
                .get();
        admin.alterClientQuotas(List.of(quota("client-id", "slow", "consumer_byte_rate", 300_000.0)))
                .all()
                .get();
        Map<String, Object> options = sasl("PLAIN", "metered", PASSWORD);
        options.put("client.id", "slow");
        String value = "x".repeat(300_000);

        // Less one second of burst, the first record holds the second back for 2 s. A slow machine only takes longer.
        try (var producer = cluster.producer(options)) {
            assertTakesSeconds(2, () -> {
                producer.send(new ProducerRecord<>("metered", value)).get();
                producer.send(new ProducerRecord<>("metered", "x")).get();
            });
        }
        Map<String, Object> grpc = new HashMap<>(options);
        grpc.put("bootstrap.servers", cluster.grpcBootstrap());
        try (var producer = new BalsaProducer<>(grpc, new StringSerializer(), new StringSerializer())) {
            assertTakesSeconds(2, () -> {
                for (String next : List.of(value, "x")) {
                    producer.send(new dev.balsa.client.producer.ProducerRecord<>("metered", next))
                            .get();
                }
            });
        }
        assertTakesSeconds(1, () -> cluster.read(new TopicPartition("metered", 0), 4, options));
    }

    private static void assertTakesSeconds(int atLeast, Executable action) {
        long startNanos = System.nanoTime();
        assertDoesNotThrow(action);
        assertTrue(System.nanoTime() - startNanos >= TimeUnit.SECONDS.toNanos(atLeast));
    }

    private static ClientQuotaAlteration quota(String type, String name, String key, Double value) {
        return new ClientQuotaAlteration(
                new ClientQuotaEntity(Map.of(type, name)), List.of(new ClientQuotaAlteration.Op(key, value)));
    }

    @Test
    void invalidQuotasFailOneByOne() throws Exception {
        ClientQuotaAlteration valid = quota("ip", "10.0.0.1", "connection_creation_rate", 5.0);
        List<ClientQuotaAlteration> all = List.of(
                valid,
                quota("ip", "10.0.0.2", "producer_byte_rate", 5.0),
                quota("ip", "no address", "connection_creation_rate", 5.0),
                quota("user", "", "producer_byte_rate", 5.0),
                quota("user", "fraction", "producer_byte_rate", 5.5),
                quota("user", "zero", "request_percentage", 0.0),
                quota("group", "g", "producer_byte_rate", 5.0));
        var results = admin.alterClientQuotas(all).values();

        results.get(valid.entity()).get();
        all.stream().skip(1).forEach(each -> assertFails(InvalidRequestException.class, results.get(each.entity())));
        assertEquals(
                Map.of(valid.entity(), Map.of("connection_creation_rate", 5.0)),
                admin.describeClientQuotas(
                                ClientQuotaFilter.contains(List.of(ClientQuotaFilterComponent.ofEntityType("ip"))))
                        .entities()
                        .get());
    }

    @Test
    void aScramCredentialLogsInUntilItIsDeleted() throws Exception {
        var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 5_000);
        var set = new UserScramCredentialUpsertion("salted", info, PASSWORD);
        assertFails(DuplicateResourceException.class, alter(set, set));
        assertFails(
                UnacceptableCredentialException.class,
                alter(new UserScramCredentialUpsertion(
                        "salted", new ScramCredentialInfo(info.mechanism(), 1), PASSWORD)));
        alter(set).get();
        assertFails(
                ResourceNotFoundException.class,
                alter(new UserScramCredentialDeletion("salted", ScramMechanism.SCRAM_SHA_256)));
        assertEquals(
                List.of(info),
                admin.describeUserScramCredentials().description("salted").get().credentialInfos());
        for (String mechanism : List.of("SCRAM-SHA-512", "PLAIN")) {
            try (Admin user = cluster.admin(sasl(mechanism, "salted", PASSWORD))) {
                assertEquals(Set.of(), user.listTopics().names().get());
            }
        }

        alter(new UserScramCredentialDeletion("salted", info.mechanism())).get();
        assertFails(
                ResourceNotFoundException.class,
                admin.describeUserScramCredentials(List.of("salted")).description("salted"));
        try (Admin user = cluster.admin(sasl("SCRAM-SHA-512", "salted", PASSWORD))) {
            assertFails(SaslAuthenticationException.class, user.listTopics().names());
        }
    }

    private static Future<Void> alter(UserScramCredentialAlteration... changes) {
        return admin.alterUserScramCredentials(List.of(changes)).all();
    }

    @Test
    void producersQuotasAndCredentialsNeedExactlyTheirRight() throws Exception {
        record Rule(ResourcePattern resource, AclOperation operation, Function<Admin, Future<?>> call) {}
        addUser("steward", AclOperation.DESCRIBE);
        var partition = new TopicPartition("steward", 0);
        var topic = new ResourcePattern(ResourceType.TOPIC, "steward", PatternType.LITERAL);
        var whole = new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
        var credential = new UserScramCredentialUpsertion(
                "ward", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096), PASSWORD);
        // A user collects these rights, none of which implies a later one.
        List<Rule> rules = List.of(
                new Rule(
                        topic,
                        AclOperation.READ,
                        user -> user.describeProducers(List.of(partition)).all()),
                new Rule(
                        whole,
                        AclOperation.DESCRIBE,
                        user -> user.describeUserScramCredentials().all()),
                new Rule(
                        whole,
                        AclOperation.DESCRIBE_CONFIGS,
                        user -> user.describeClientQuotas(ClientQuotaFilter.all())
                                .entities()),
                new Rule(
                        whole,
                        AclOperation.ALTER_CONFIGS,
                        user -> user.alterClientQuotas(List.of(quota("user", "ward", "request_percentage", 1.0)))
                                .all()),
                new Rule(
                        whole,
                        AclOperation.CLUSTER_ACTION,
                        user -> user.abortTransaction(new AbortTransactionSpec(partition, 1, (short) 0, 0))
                                .all()),
                new Rule(
                        whole,
                        AclOperation.ALTER,
                        user -> user.alterUserScramCredentials(List.of(credential))
                                .all()));
        try (Admin user = cluster.admin(sasl("PLAIN", "steward", PASSWORD))) {
            for (Rule rule : rules) {
                assertFails(AuthorizationException.class, rule.call().apply(user));
                var grant = new AccessControlEntry("User:steward", "*", rule.operation(), AclPermissionType.ALLOW);
                admin.createAcls(List.of(new AclBinding(rule.resource(), grant)))
                        .all()
                        .get();
                eventually(
                        () -> assertDoesNotThrow(() -> rule.call().apply(user).get()));
            }
        }
    }

    @Test
    void aShareSessionNeedsBothRightsWhileItWaitsAndObeysItsQuota() throws Exception {
        addUser("sharer", AclOperation.WRITE);
        String topic = "sharer-jobs";
        Uuid id = admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1)))))
                .topicId(topic)
                .get();
        balsa.queues().create("sharer", topic, QueueAdmin.Start.EARLIEST);
        AclBinding read = allow("sharer", AclOperation.READ);
        try (RawClient client = connect(1);
                var producer = cluster.producer(sasl("PLAIN", "sharer", PASSWORD))) {
            assertEquals(0, login(client, "PLAIN", "\0sharer\0" + PASSWORD).errorCode());
            var member = new RawMember(client, "sharer", "m", id);
            assertEquals(Errors.GROUP_AUTHORIZATION_FAILED, RawMember.error(member.call(member.request(1))));
            grant("sharer", AclOperation.READ, ResourceType.GROUP, "sharer");
            eventually(() ->
                    assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, RawMember.error(member.call(member.request(1)))));
            assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, member.acknowledge(0, 0, RawMember.ACCEPT));

            admin.createAcls(List.of(read)).all().get();
            eventually(() -> assertEquals(Errors.NONE, RawMember.error(member.call(member.request(1)))));
            member.startWaiting();
            admin.deleteAcls(List.of(read.toFilter())).all().get();
            producer.send(new ProducerRecord<>(topic, "x".repeat(500_000))).get();
            producer.send(new ProducerRecord<>(topic, "x")).get();
            assertEquals(List.of(), RawMember.deliveries(member.receive()));

            balsa.security().setQuota(new ClientQuota("User:sharer", OptionalLong.empty(), OptionalLong.of(1_024)));
            admin.createAcls(List.of(read)).all().get();
            assertEquals(List.of("0#1"), member.take(1));
            assertEquals(List.of(), RawMember.deliveries(member.call(member.request(1))));
            assertEquals(Errors.NONE, member.acknowledge(0, 0, RawMember.ACCEPT));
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
    void operatorCallsNeedTheirRightOnTheCluster() throws Exception {
        addUser("operator", AclOperation.ALL);
        var partition = new TopicPartition("operator", 0);
        var whole = new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
        try (Admin user = cluster.admin(sasl("PLAIN", "operator", PASSWORD))) {
            assertFails(
                    TopicAuthorizationException.class,
                    user.describeTopics(List.of("foreign")).allTopicNames());
            List<Supplier<Future<?>>> reads = List.of(
                    () -> user.listPartitionReassignments().reassignments(),
                    () -> user.describeLogDirs(List.of(1)).allDescriptions(),
                    () -> user.describeMetadataQuorum().quorumInfo());
            List<Supplier<Future<?>>> changes = List.of(
                    () -> user.alterPartitionReassignments(Map.of(partition, Optional.empty()))
                            .all(),
                    () -> user.alterReplicaLogDirs(Map.of(new TopicPartitionReplica("operator", 0, 1), "/none"))
                            .all(),
                    () -> user.electLeaders(ElectionType.PREFERRED, Set.of(partition))
                            .all(),
                    () -> user.addRaftVoter(9, Uuid.ONE_UUID, Set.of()).all(),
                    () -> user.removeRaftVoter(9, Uuid.ONE_UUID).all(),
                    () -> user.unregisterBroker(9).all(),
                    () -> user.unregisterController(9).all());
            for (AclOperation right : List.of(AclOperation.DESCRIBE, AclOperation.ALTER)) {
                var calls = right == AclOperation.DESCRIBE ? reads : changes;
                calls.forEach(call -> assertFails(ClusterAuthorizationException.class, call.get()));
                var grant = new AccessControlEntry("User:operator", "*", right, AclPermissionType.ALLOW);
                admin.createAcls(List.of(new AclBinding(whole, grant))).all().get();
                calls.forEach(call -> eventually(() -> assertTrue(isAuthorized(call.get()))));
            }
        }
    }

    private static void grant(String user, AclOperation operation, ResourceType type, String name) throws Exception {
        var entry = new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW);
        var resource = new ResourcePattern(type, name, PatternType.LITERAL);
        admin.createAcls(List.of(new AclBinding(resource, entry))).all().get();
    }

    @Test
    void optionsOfGroupsBrokersAndLoggersNeedTheirRight() throws Exception {
        addUser("setter", AclOperation.ALL);
        var group = new ConfigResource(ConfigResource.Type.GROUP, "setter");
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        var loggers = new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
        try (Admin user = cluster.admin(sasl("PLAIN", "setter", PASSWORD))) {
            Supplier<Future<?>> list = () -> user.listConfigResources().all();
            assertFails(ClusterAuthorizationException.class, list.get());
            for (AclOperation right : List.of(AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS)) {
                Function<ConfigResource, Future<?>> call = right == AclOperation.DESCRIBE_CONFIGS
                        ? resource -> user.describeConfigs(List.of(resource)).all()
                        : resource -> alterNothing(user, resource);
                assertFails(AuthorizationException.class, call.apply(group));
                grant("setter", right, ResourceType.GROUP, "setter");
                eventually(() -> assertTrue(isAuthorized(call.apply(group))));

                assertFails(ClusterAuthorizationException.class, call.apply(broker));
                assertFails(ClusterAuthorizationException.class, call.apply(loggers));
                grant("setter", right, ResourceType.CLUSTER, "kafka-cluster");
                eventually(() -> assertTrue(isAuthorized(call.apply(broker))));
                eventually(() -> assertTrue(isAuthorized(call.apply(loggers))));
                eventually(() -> assertTrue(isAuthorized(list.get())));
            }
        }
    }

    private static Future<?> alterNothing(Admin user, ConfigResource resource) {
        return user.incrementalAlterConfigs(Map.of(resource, List.of())).all();
    }

    @Test
    void shareGroupToolsNeedTheRightsOnTheGroupAndTheTopic() throws Exception {
        addUser("foreman", AclOperation.DESCRIBE_CONFIGS);
        var start = Map.of(new TopicPartition("foreman", 0), 0L);
        var all = Map.of("foreman", new ListShareGroupOffsetsSpec());
        admin.alterShareGroupOffsets("foreman", start).all().get();
        try (Admin user = cluster.admin(sasl("PLAIN", "foreman", PASSWORD))) {
            assertEquals(List.of(), List.copyOf(user.listGroups().all().get()));
            grant("foreman", AclOperation.DESCRIBE, ResourceType.GROUP, "foreman");
            assertEquals(
                    Map.of("foreman", Map.of()),
                    user.listShareGroupOffsets(all).all().get());
            assertFalse(
                    isAuthorized(user.alterShareGroupOffsets("foreman", start).all()));
            grant("foreman", AclOperation.READ, ResourceType.GROUP, "foreman");
            assertFalse(
                    isAuthorized(user.alterShareGroupOffsets("foreman", start).all()));
            grant("foreman", AclOperation.READ, ResourceType.TOPIC, "foreman");
            assertTrue(
                    isAuthorized(user.alterShareGroupOffsets("foreman", start).all()));
            assertFalse(isAuthorized(
                    user.deleteShareGroupOffsets("foreman", Set.of("foreman")).all()));
            assertFalse(isAuthorized(user.deleteShareGroups(List.of("foreman")).all()));
            grant("foreman", AclOperation.DELETE, ResourceType.GROUP, "foreman");
            assertTrue(isAuthorized(user.deleteShareGroups(List.of("foreman")).all()));
        }
    }

    @Test
    void offsetsByTopicIdNeedTheRightsOnTheGroupAndTheTopic() throws Exception {
        addUser("clerk", AclOperation.DESCRIBE_CONFIGS);
        var described = admin.describeTopics(List.of("clerk")).allTopicNames();
        Uuid id = described.get().get("clerk").topicId();
        var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition();
        var committed = new OffsetCommitRequestData.OffsetCommitRequestTopic().setTopicId(id);
        committed.partitions().add(partition);
        var commit = new OffsetCommitRequestData().setGroupId("clerk").setTopics(List.of(committed));
        var fetched = new OffsetFetchRequestData.OffsetFetchRequestTopics().setTopicId(id);
        fetched.partitionIndexes().add(0);
        var group = new OffsetFetchRequestData.OffsetFetchRequestGroup().setGroupId("clerk");
        var fetch = new OffsetFetchRequestData().setGroups(List.of(group.setTopics(List.of(fetched))));
        try (RawClient client = connect(1)) {
            assertEquals(0, login(client, "PLAIN", "\0clerk\0" + PASSWORD).errorCode());
            assertEquals(Errors.GROUP_AUTHORIZATION_FAILED, errorOf(client, commit));
            assertEquals(Errors.GROUP_AUTHORIZATION_FAILED, errorOf(client, fetch));

            grant("clerk", AclOperation.READ, ResourceType.GROUP, "clerk");
            eventually(() -> assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(client, fetch)));
            grant("clerk", AclOperation.DESCRIBE, ResourceType.TOPIC, "clerk");
            eventually(() -> assertNotEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(client, fetch)));
            assertEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(client, commit));
            grant("clerk", AclOperation.READ, ResourceType.TOPIC, "clerk");
            eventually(() -> assertNotEquals(Errors.TOPIC_AUTHORIZATION_FAILED, errorOf(client, commit)));
        }
    }

    private static Errors errorOf(RawClient client, OffsetCommitRequestData commit) throws IOException {
        var response = client.call(commit, 10, OffsetCommitResponseData.class);
        var topic = response.topics().getFirst();
        return Errors.forCode(topic.partitions().getFirst().errorCode());
    }

    private static Errors errorOf(RawClient client, OffsetFetchRequestData fetch) throws IOException {
        var response = client.call(fetch, 10, OffsetFetchResponseData.class);
        var group = response.groups().getFirst();
        if (group.errorCode() != 0) {
            return Errors.forCode(group.errorCode());
        }
        var topic = group.topics().getFirst();
        return Errors.forCode(topic.partitions().getFirst().errorCode());
    }

    @Test
    void aListingByPatternOmitsTheTransactionsOfOthers() throws Exception {
        addUser("auditor", AclOperation.DESCRIBE);
        admin.fenceProducers(List.of("audited-own", "audited-foreign")).all().get();
        grant("auditor", AclOperation.DESCRIBE, ResourceType.TRANSACTIONAL_ID, "audited-own");
        var filter = new ListTransactionsOptions().filterOnTransactionalIdPattern("audited-.*");
        try (Admin user = cluster.admin(sasl("PLAIN", "auditor", PASSWORD))) {
            eventually(() -> assertEquals(
                    List.of("audited-own"),
                    user.listTransactions(filter).all().get().stream()
                            .map(TransactionListing::transactionalId)
                            .toList()));
        }
    }

    private static boolean isAuthorized(Future<?> call) throws InterruptedException {
        try {
            call.get();
            return true;
        } catch (ExecutionException e) {
            return !(e.getCause() instanceof AuthorizationException);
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
