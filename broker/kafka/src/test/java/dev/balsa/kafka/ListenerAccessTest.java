package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.kafka.share.RawMember;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ACLs on each kind of Kafka listener, and what one listener must not take from another. One broker relays. */
@Tag("full")
@Timeout(240)
class ListenerAccessTest {
    private static final List<String> LISTENERS = List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");
    private static final String SUBJECT = "CN=Billing,OU=Shop,O=Acme";
    private static final String PASSWORD = "correct horse";
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));

    @TempDir
    private static Path directory;

    private static PortBlock ports;
    private static CertificateAuthority ca;
    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    private record Rule(AclOperation operation, ResourceType type, Executable call) {}

    @BeforeAll
    static void start() throws Exception {
        ports = PortBlock.reserve();
        ca = CertificateAuthority.openOrCreate(directory.resolve("ca"));
        CertificateAuthority.Issued broker = ca.issue("broker", List.of("127.0.0.1"), LATER);
        String billing = selfSigned("billing", SUBJECT);
        String others = selfSigned("admin", "CN=ADMIN,OU=Shop,O=Acme") + selfSigned("guest", "CN=admin,O=Other");
        Map<String, String> options = new HashMap<>();
        options.put("ssl.certificate.location", broker.certificate().toString());
        options.put("ssl.key.location", broker.key().toString());
        options.put("peer.ssl.ca.location", ca.certificateFile().toString());
        options.put(
                "ssl.ca.location",
                Files.writeString(directory.resolve("all.pem"), billing + others)
                        .toString());
        options.put("ssl.principal.mapping.rules", "RULE:CN=([^,]+),OU=Shop,O=Acme/$1/L");
        options.put("authentication.methods", "certificate");
        options.put("authorization.enable", "true");
        options.put("super.users", "User:admin;User:CN=ADMIN,OU=Shop,O=Acme");
        options.put(
                "listeners",
                LISTENERS.stream()
                        .map(name -> name + "://127.0.0.1:" + port(name) / 10 + "{id}")
                        .collect(Collectors.joining(",")));
        options.put(
                "listener.name.ssl.ssl.ca.location",
                Files.writeString(directory.resolve("ssl.pem"), billing).toString());
        options.put("listener.name.ssl.ssl.principal.mapping.rules", "DEFAULT");
        options.put("listener.name.sasl_plaintext.sasl.enabled.mechanisms", "PLAIN");
        cluster = new KafkaTestCluster(directory, 2, options);
        admin = cluster.admin(certificate(cluster.bootstrap(), "admin"));
        balsa = new BalsaAdmin(certificate(cluster.grpcBootstrap(), "admin"));
        balsa.security().setUser("shop", PASSWORD);
    }

    @AfterAll
    static void stop() {
        admin.close();
        balsa.close();
        cluster.close();
        ports.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"})
    void theAclsOfTheListenersPrincipalDecide(String name) throws Throwable {
        String principal =
                "User:" + Map.of("PLAINTEXT", "ANONYMOUS", "SSL", SUBJECT).getOrDefault(name, "shop");
        Map<String, Object> options =
                name.equals("SSL") ? certificate(address(name), "billing") : login(name, name, "PLAIN");
        List<AclBinding> all = Stream.of(
                        ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID, ResourceType.CLUSTER)
                .map(type -> acl(principal, AclPermissionType.ALLOW, AclOperation.ALL, type, name))
                .toList();
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 2))).all().get();
        try (Admin user = cluster.admin(options)) {
            List<Rule> rules = rules(user, options, name);
            rules.forEach(ListenerAccessTest::assertDenied);
            admin.createAcls(all).all().get();
            for (Rule rule : rules) {
                AclBinding deny = acl(principal, AclPermissionType.DENY, rule.operation(), rule.type(), name);
                admin.createAcls(List.of(deny)).all().get();
                assertDenied(rule);
                admin.deleteAcls(List.of(deny.toFilter())).all().get();
                rule.call().execute();
            }
        } finally {
            admin.deleteAcls(all.stream().map(AclBinding::toFilter).toList())
                    .all()
                    .get();
        }
        assertTrue(balsa.security().listClients(name).clients().stream()
                .anyMatch(client -> client.principal().equals(principal)
                        && client.clientId().startsWith("producer-")));
    }

    private static List<Rule> rules(Admin user, Map<String, Object> options, String name) {
        var partition = new TopicPartition(name, 0);
        var config = new ConfigResource(ConfigResource.Type.TOPIC, name);
        return List.of(
                new Rule(AclOperation.WRITE, ResourceType.TOPIC, () -> {
                    try (var producer = cluster.producer(options)) {
                        producer.send(new ProducerRecord<>(name, "v")).get();
                    }
                }),
                new Rule(AclOperation.READ, ResourceType.TOPIC, () -> cluster.read(partition, 1, options)),
                new Rule(
                        AclOperation.DESCRIBE,
                        ResourceType.TOPIC,
                        () -> user.describeTopics(List.of(name)).allTopicNames().get()),
                new Rule(
                        AclOperation.DESCRIBE_CONFIGS,
                        ResourceType.TOPIC,
                        () -> user.describeConfigs(List.of(config)).all().get()),
                new Rule(
                        AclOperation.ALTER_CONFIGS,
                        ResourceType.TOPIC,
                        () -> user.incrementalAlterConfigs(Map.of(config, List.of()))
                                .all()
                                .get()),
                new Rule(
                        AclOperation.ALTER,
                        ResourceType.TOPIC,
                        () -> user.createPartitions(Map.of(name, NewPartitions.increaseTo(2)))
                                .all()
                                .get()),
                new Rule(
                        AclOperation.READ,
                        ResourceType.GROUP,
                        () -> user.alterConsumerGroupOffsets(name, Map.of(partition, new OffsetAndMetadata(1)))
                                .all()
                                .get()),
                new Rule(
                        AclOperation.DESCRIBE,
                        ResourceType.GROUP,
                        () -> user.listConsumerGroupOffsets(name).all().get()),
                new Rule(
                        AclOperation.DELETE,
                        ResourceType.GROUP,
                        () -> user.deleteConsumerGroups(List.of(name)).all().get()),
                new Rule(
                        AclOperation.WRITE,
                        ResourceType.TRANSACTIONAL_ID,
                        () -> user.fenceProducers(List.of(name)).all().get()),
                new Rule(
                        AclOperation.DESCRIBE,
                        ResourceType.TRANSACTIONAL_ID,
                        () -> user.describeTransactions(List.of(name)).all().get()),
                new Rule(
                        AclOperation.DESCRIBE,
                        ResourceType.CLUSTER,
                        () -> user.describeAcls(AclBindingFilter.ANY).values().get()),
                new Rule(
                        AclOperation.ALTER,
                        ResourceType.CLUSTER,
                        () -> user.createAcls(List.of(acl(
                                        "User:other",
                                        AclPermissionType.ALLOW,
                                        AclOperation.READ,
                                        ResourceType.TOPIC,
                                        name)))
                                .all()
                                .get()),
                new Rule(
                        AclOperation.DELETE,
                        ResourceType.TOPIC,
                        () -> user.deleteTopics(List.of(name)).all().get()));
    }

    private static void assertDenied(Rule rule) {
        Throwable cause = assertThrows(Exception.class, rule.call(), rule::toString);
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        assertInstanceOf(AuthorizationException.class, cause, rule::toString);
    }

    @Test
    void theRulesOfEachListenerNameACertificate() {
        try (var billing = new BalsaAdmin(certificate(cluster.grpcBootstrap(), "billing"));
                var guest = new BalsaAdmin(certificate(cluster.grpcBootstrap(), "guest"))) {
            assertEquals("User:billing", billing.security().describePrincipal().principal());
            String rejection = assertThrows(
                            BalsaException.class, () -> guest.security().describePrincipal())
                    .toString();
            assertTrue(rejection.contains("CN=admin,O=Other matches none"), rejection);
        }
    }

    @Test
    void aListenerTakesOnlyItsOwnCredentials() {
        for (Map<String, Object> options : List.of(
                login("PLAINTEXT", "SASL_PLAINTEXT", "PLAIN"),
                login("SASL_PLAINTEXT", "SASL_PLAINTEXT", "SCRAM-SHA-256"),
                login("SASL_PLAINTEXT", "PLAINTEXT", "PLAIN"),
                login("SASL_SSL", "SSL", "PLAIN"),
                login("SSL", "SASL_SSL", "PLAIN"),
                certificate(address("SSL"), "admin"))) {
            options.putAll(Map.of("default.api.timeout.ms", 3_000, "request.timeout.ms", 3_000));
            try (Admin user = cluster.admin(options)) {
                assertThrows(
                        ExecutionException.class,
                        () -> user.listTopics().names().get(),
                        options::toString);
            }
        }
    }

    @Test
    void anAnonymousClientCannotUseTheShareSessionOrLocksOfAUser() throws Exception {
        Uuid id = admin.createTopics(List.of(new NewTopic("jobs", Map.of(0, List.of(1)))))
                .topicId("jobs")
                .get();
        admin.createAcls(Stream.of(ResourceType.TOPIC, ResourceType.GROUP)
                        .map(type -> acl("User:*", AclPermissionType.ALLOW, AclOperation.ALL, type, "jobs"))
                        .toList())
                .all()
                .get();
        balsa.queues().create("jobs", "jobs", QueueAdmin.Start.EARLIEST);
        try (var producer = cluster.producer(login("SASL_SSL", "SASL_SSL", "SCRAM-SHA-512"));
                var user = new RawClient(port("SASL_PLAINTEXT"));
                var anonymous = new RawClient(port("PLAINTEXT"))) {
            producer.send(new ProducerRecord<>("jobs", "v")).get();
            user.call(new SaslHandshakeRequestData().setMechanism("PLAIN"), 1, SaslHandshakeResponseData.class);
            byte[] token = ("\0shop\0" + PASSWORD).getBytes(StandardCharsets.UTF_8);
            user.call(new SaslAuthenticateRequestData().setAuthBytes(token), 2, SaslAuthenticateResponseData.class);
            var owner = new RawMember(user, "jobs", "m", id);
            var thief = new RawMember(anonymous, "jobs", "m", id);
            owner.take(1);

            assertEquals(Errors.SHARE_SESSION_NOT_FOUND, RawMember.error(thief.call(owner.request(1))));
            assertEquals(List.of(), RawMember.deliveries(thief.call(thief.request(1))));
            assertEquals(Errors.INVALID_RECORD_STATE, thief.acknowledge(0, 0, RawMember.ACCEPT));
            assertEquals(Errors.NONE, owner.acknowledge(0, 0, RawMember.ACCEPT));
        }
    }

    private static AclBinding acl(
            String principal, AclPermissionType permission, AclOperation operation, ResourceType type, String name) {
        return new AclBinding(
                new ResourcePattern(type, type == ResourceType.CLUSTER ? "kafka-cluster" : name, PatternType.LITERAL),
                new AccessControlEntry(principal, "*", operation, permission));
    }

    /** The port of broker 1. The last digit is the broker's id. */
    private static int port(String listener) {
        return (ports.first() / 10 + 1 + LISTENERS.indexOf(listener)) * 10 + 1;
    }

    private static String address(String listener) {
        return "127.0.0.1:" + port(listener);
    }

    private static Map<String, Object> client(String bootstrap, String protocol) {
        return new HashMap<>(Map.of(
                "bootstrap.servers",
                bootstrap,
                "security.protocol",
                protocol,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                ca.certificateFile().toString()));
    }

    private static Map<String, Object> certificate(String bootstrap, String name) {
        Map<String, Object> options = client(bootstrap, "SSL");
        options.put("ssl.keystore.type", "PEM");
        options.put("ssl.keystore.location", directory.resolve(name + ".pem").toString());
        return options;
    }

    private static Map<String, Object> login(String listener, String protocol, String mechanism) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, Object> options = client(address(listener), protocol);
        options.put("sasl.mechanism", mechanism);
        options.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"shop\" password=\"%s\";"
                        .formatted(module, PASSWORD));
        return options;
    }

    /** Writes a key store, and returns its certificate. Balsa's own CA issues only common names. */
    private static String selfSigned(String name, String subject) throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        var principal = new X500Principal(subject);
        var builder = new JcaX509v3CertificateBuilder(
                principal, BigInteger.ONE, Date.from(Instant.EPOCH), Date.from(LATER), principal, keys.getPublic());
        String certificate =
                pem(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
        Files.writeString(
                directory.resolve(name + ".pem"), pem(new JcaPKCS8Generator(keys.getPrivate(), null)) + certificate);
        return certificate;
    }

    private static String pem(Object content) throws IOException {
        var text = new StringWriter();
        try (var writer = new JcaPEMWriter(text)) {
            writer.writeObject(content);
        }
        return text.toString();
    }
}
