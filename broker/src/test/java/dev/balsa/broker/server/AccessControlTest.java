package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static dev.balsa.client.admin.AclBinding.Operation.ALL;
import static dev.balsa.client.admin.AclBinding.Operation.CREATE;
import static dev.balsa.client.admin.AclBinding.Operation.DESCRIBE;
import static dev.balsa.client.admin.AclBinding.Operation.READ;
import static dev.balsa.client.admin.AclBinding.Operation.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.ByteString;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.broker.testing.PrincipalEcho;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.client.ClusterAuthorizationException;
import dev.balsa.client.GroupAuthorizationException;
import dev.balsa.client.TopicAuthorizationException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.Operation;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ClientQuota;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.client.admin.PrincipalDescription;
import dev.balsa.client.admin.SecurityAdmin;
import dev.balsa.client.consumer.BalsaConsumer;
import dev.balsa.client.consumer.SubscriptionPattern;
import dev.balsa.client.producer.BalsaProducer;
import dev.balsa.client.producer.ProducerRecord;
import dev.balsa.client.serialization.ByteArrayDeserializer;
import dev.balsa.client.serialization.ByteArraySerializer;
import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Revocation, filtering, quotas and the Java client's errors, on real brokers. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AccessControlTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final long RATE = 100 << 10;
    private static final int RECORD_BYTES = 4 << 10;

    private final ListAppender<ILoggingEvent> audit = new ListAppender<>();
    private AuthorizedCluster cluster;
    private SecurityAdmin security;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        audit.start();
        auditLogger().setLevel(Level.INFO);
        auditLogger().addAppender(audit);
        cluster = new AuthorizedCluster(directory);
        security = cluster.admin().security();
        for (String topic : List.of("open", "secret", "idle", "full", "metered")) {
            cluster.admin().createTopic(new NewTopic(topic, 1, 0));
        }
    }

    @AfterAll
    void stop() {
        auditLogger().detachAppender(audit);
        auditLogger().setLevel(null);
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"acl,TOPIC_AUTHORIZATION_FAILED", "user,CREDENTIALS_INVALID", "password,CREDENTIALS_INVALID"})
    void revocationEndsStreamsAndWaitingFetches(String revoked, String reason) {
        String user = "loses-" + revoked;
        List<AclBinding> acls = List.of(topic(user, READ, "idle"), topic(user, WRITE, "open"));
        cluster.addUser(user, acls);
        List<RecordedCall<?, ?>> calls = new ArrayList<>();
        for (int broker : BROKERS) {
            calls.add(cluster.call(
                    broker,
                    user,
                    FetchServiceGrpc.getFetchMethod(),
                    "partitions {target {topic: 'idle'}} max_wait_ms: 30000"));
            calls.add(cluster.call(broker, user, FetchServiceGrpc.getSubscribeMethod(), "target {topic: 'idle'}"));
            // Its response shows that the broker has started the earlier calls on this connection.
            var stream = cluster.open(broker, user, ProduceServiceGrpc.getProduceStreamMethod(), new Metadata());
            stream.send("forward: " + (broker != cluster.leader("open")) + " " + write("open", 1));
            eventually(() -> assertEquals(1, stream.received().size()));
            calls.add(stream);
        }
        assertTrue(calls.stream().allMatch(RecordedCall::isOpen));

        switch (revoked) {
            case "acl" -> security.deleteAcls(acls);
            case "user" -> security.deleteUser(user);
            default -> security.setUser(user, "another");
        }

        calls.forEach(call -> assertEquals(Set.of(reason), call.errors()));
    }

    @Test
    void fetchSessionNeverHoldsADeniedTopic() {
        List<AclBinding> acls = List.of(topic("session", READ, "idle"));
        cluster.addUser("session", acls);
        String idle = "partitions {target {topic: 'idle'}} ";
        String secret = "partitions {target {topic: 'secret'}} ";
        int leader = cluster.leader("idle");
        Function<String, RecordedCall<?, FetchResponse>> fetch = request ->
                cluster.call(leader, "session", FetchServiceGrpc.getFetchMethod(), "no_forward: true " + request);
        Supplier<String> open = () -> {
            int id = fetch.apply(idle + "session {}").response().getSessionId();
            assertNotEquals(0, id);
            return "max_wait_ms: 30000 session {epoch: 1 id: " + id + "}";
        };
        Set<String> lost = Set.of("FETCH_SESSION_NOT_FOUND");
        assertEquals(0, fetch.apply(idle + secret + "session {}").response().getSessionId());
        assertEquals(lost, fetch.apply(secret + open.get()).errors());

        var waiting = fetch.apply(open.get());
        String later = open.get();
        security.deleteAcls(acls);
        assertEquals(lost, waiting.errors());
        assertEquals(lost, fetch.apply(later).errors());
    }

    @Test
    void aRequestServesItsAllowedPartitions() {
        cluster.addUser("half", List.of(topic("half", ALL, "open"), group("half", READ, "half")));
        for (int broker : BROKERS) {
            var produced = cluster.call(
                            broker,
                            "half",
                            ProduceServiceGrpc.getProduceMethod(),
                            write("secret", 1) + write("open", 1))
                    .response();
            assertEquals(
                    "TOPIC_AUTHORIZATION_FAILED",
                    produced.getResults(0).getError().getReason());
            assertTrue(produced.getResults(1).hasAppended());

            var fetched = cluster.call(
                            broker,
                            "half",
                            FetchServiceGrpc.getFetchMethod(),
                            "partitions {target {topic: 'secret'}} partitions {target {topic: 'open'}}")
                    .response();
            assertEquals(
                    "TOPIC_AUTHORIZATION_FAILED",
                    fetched.getPartitions(0).getError().getReason());
            assertTrue(fetched.getPartitions(1).getData().getRecords().getRecordsCount() > 0);
        }
        UUID secret = cluster.brokers().broker(1).image().topic("secret").id();
        eventually(() -> {
            var committed = cluster.call(
                    1,
                    "half",
                    OffsetServiceGrpc.getCommitOffsetsMethod(),
                    "group: 'half' offsets {target {topic: 'open'} topic_id: '" + secret
                            + "'} offsets {target {topic: 'open'}}");
            assertEquals(Set.of("TOPIC_AUTHORIZATION_FAILED"), committed.errors());
            assertFalse(committed.response().getOffsets(1).hasError());
        });
    }

    @Test
    void aTopicIsCreatedAutomaticallyOnlyWithTheRightToCreateIt() {
        cluster.addUser("writer", List.of(topic("writer", WRITE, "new-").prefixed(), topic("writer", CREATE, "new-1")));
        assertEquals(
                Set.of("UNKNOWN_TOPIC"),
                cluster.call(1, "writer", ProduceServiceGrpc.getProduceMethod(), write("new-2", 1))
                        .errors());
        assertEquals(
                Set.of("TOPIC_AUTHORIZATION_FAILED"),
                cluster.call(
                                1,
                                "writer",
                                MetadataServiceGrpc.getGetMetadataMethod(),
                                "topics: 'new-2' allow_auto_topic_creation: true")
                        .errors());
        eventually(() -> assertEquals(
                Set.of(),
                cluster.call(1, "writer", ProduceServiceGrpc.getProduceMethod(), write("new-1", 1))
                        .errors()));
        assertNull(cluster.brokers().broker(1).image().topic("new-2"));
    }

    @ParameterizedTest
    @CsvSource({"deleted", "changed"})
    void theControllerRejectsARevokedPasswordThatAStaleBrokerForwards(String change) {
        String user = "stale-" + change;
        cluster.addUser(
                user,
                List.of(
                        AclBinding.allow(
                                "User:" + user, Operation.ALTER, ResourceType.CLUSTER, AclBinding.CLUSTER_NAME),
                        topic(user, ALL, user)));
        withStaleBroker((controller, stale) -> {
            String name = "name: '" + user + "'";
            var revocation = change.equals("deleted")
                    ? cluster.call(controller, ADMIN, SecurityServiceGrpc.getDeleteUserMethod(), name)
                    : cluster.call(
                            controller, ADMIN, SecurityServiceGrpc.getSetUserMethod(), name + " password: 'another'");
            assertEquals(Set.of(), revocation.errors());

            cluster.call(stale, user, MetadataServiceGrpc.getGetMetadataMethod(), "")
                    .response();
            assertEquals(
                    Set.of("CREDENTIALS_INVALID"),
                    cluster.call(stale, user, SecurityServiceGrpc.getSetUserMethod(), name + " password: 'back again'")
                            .errors());
            cluster.call(stale, user, ProduceServiceGrpc.getProduceMethod(), write(user, 1))
                    .errors();
            assertNull(cluster.brokers().broker(controller).image().topic(user));
        });
    }

    @Test
    void theControllerCreatesNoTopicForARevokedAcl() {
        String user = "stale-creator";
        AclBinding create = topic(user, CREATE, user);
        cluster.addUser(user, List.of(create, topic(user, WRITE, user)));
        withStaleBroker((controller, stale) -> {
            Map<String, Object> options = cluster.options(ADMIN);
            options.put("bootstrap.servers", "127.0.0.1:" + cluster.brokers().clientPort(controller));
            try (BalsaAdmin admin = new BalsaAdmin(options)) {
                admin.security().deleteAcls(List.of(create));
            }
            var produce = cluster.call(stale, user, ProduceServiceGrpc.getProduceMethod(), write(user, 1));
            assertTrue(produce.text().contains("the controller has rejected"), produce.text());
            assertNull(cluster.brokers().broker(controller).image().topic(user));
        });
    }

    /** Runs the test with the ids of the controller and of a broker that receives no more metadata. */
    private void withStaleBroker(BiConsumer<Integer, Integer> test) {
        int controller = cluster.call(1, ADMIN, MetadataServiceGrpc.getGetMetadataMethod(), "")
                .response()
                .getControllerId();
        int stale = controller % BROKERS.size() + 1;
        String fault = "fault {drop_messages {peers: " + controller + " percent: 100}} lease_ms: 60000";
        cluster.call(stale, ADMIN, FaultServiceGrpc.getInjectFaultMethod(), fault)
                .response();
        try {
            test.accept(controller, stale);
        } finally {
            cluster.call(stale, ADMIN, FaultServiceGrpc.getHealFaultsMethod(), "")
                    .response();
            cluster.awaitPropagation();
        }
    }

    @Test
    void aRelayedRequestKeepsItsCredential() {
        Principal principal = new Principal("User:relayed", -7, 1_234);
        byte[] response = cluster.brokers()
                .broker(1)
                .api()
                .relay()
                .send(TestContext.forwarded(principal), 2, PrincipalEcho.PROTOCOL, new byte[0], LONG.toNanos())
                .join();
        assertEquals(PrincipalEcho.describe(principal), new String(response, StandardCharsets.UTF_8));
    }

    @Test
    void errorsAndWarningsRevealNoTopicThatThePrincipalMayNotDescribe() {
        cluster.admin().createTopic(new NewTopic("hidden.topic", 1, 0));
        cluster.addUser("prober", List.of(group("prober", READ, "probed"), topic("prober", CREATE, "hidden_topic")));
        UUID id = cluster.brokers().broker(1).image().topic("hidden.topic").id();
        var heartbeat = GroupServiceGrpc.getGroupHeartbeatMethod();
        String member = "group: 'probed' member_id: 'm' ";
        String join = member + "subscription {topics: 'hidden.topic'}";
        eventually(() ->
                assertEquals(Set.of(), cluster.call(1, ADMIN, heartbeat, join).errors()));
        long epoch = cluster.call(1, ADMIN, heartbeat, join).response().getMemberEpoch();

        var commit = cluster.call(
                1,
                "prober",
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                "group: 'probed' offsets {target {} topic_id: '" + id + "'}");
        String owned = " owned {topics {topic: 'guess' topic_id: '" + id + "'}}";
        var foreignMember = cluster.call(1, "prober", heartbeat, member + "member_epoch: " + epoch + owned);
        for (RecordedCall<?, ?> call : List.of(commit, foreignMember)) {
            assertEquals(Set.of("TOPIC_AUTHORIZATION_FAILED"), call.errors());
            assertFalse(call.text().contains("hidden.topic"), call.text());
        }
        var create = TopicServiceGrpc.getCreateTopicMethod();
        String similar = "name: 'hidden_topic' validate_only: true";
        assertTrue(cluster.call(1, ADMIN, create, similar).response().toString().contains("hidden.topic"));
        assertFalse(
                cluster.call(1, "prober", create, similar).response().toString().contains("hidden.topic"));
    }

    @Test
    void anAclForAHostFollowsAForwardedCall() {
        cluster.addUser(
                "local",
                List.of(
                        topic("local", DESCRIBE, "open").fromHost("127.0.0.1"),
                        topic("local", DESCRIBE, "secret").fromHost("10.0.0.1")));
        for (int broker : BROKERS) {
            assertEquals(
                    Set.of(),
                    cluster.call(broker, "local", TopicServiceGrpc.getGetTopicMethod(), "name: 'open'")
                            .errors());
            assertEquals(
                    Set.of("TOPIC_AUTHORIZATION_FAILED"),
                    cluster.call(broker, "local", TopicServiceGrpc.getGetTopicMethod(), "name: 'secret'")
                            .errors());
        }
    }

    @Test
    void aPatternSubscriptionFollowsTheAcls() {
        AclBinding open = topic("matcher", READ, "open");
        cluster.addUser("matcher", List.of(open, group("matcher", READ, "matching")));
        try (BalsaConsumer<byte[], byte[]> consumer = consumer(
                "matcher",
                Map.of("group.id", "matching", "enable.auto.commit", "false", "heartbeat.interval.ms", "200"))) {
            consumer.subscribe(new SubscriptionPattern(".*"));
            awaitAssignment(consumer, Set.of("open"));
            security.createAcls(List.of(topic("matcher", READ, "idle")));
            awaitAssignment(consumer, Set.of("open", "idle"));
            consumer.pause(consumer.assignment());
            security.deleteAcls(List.of(open));
            awaitAssignment(consumer, Set.of("idle"));
        }
    }

    @Test
    void theJavaClientReportsDenialsInsteadOfTimingOut() {
        cluster.addUser("reader", List.of(topic("reader", READ, "open")));
        try (BalsaProducer<byte[], byte[]> producer = producer("reader")) {
            for (String topic : List.of("secret", "open")) {
                Exception thrown = assertThrows(
                        Exception.class,
                        () -> producer.send(new ProducerRecord<>(topic, new byte[1]))
                                .get());
                assertInstanceOf(
                        TopicAuthorizationException.class,
                        thrown instanceof ExecutionException ? thrown.getCause() : thrown);
            }
        }
        try (BalsaConsumer<byte[], byte[]> consumer = consumer("reader", Map.of())) {
            List<TopicPartition> secret = List.of(new TopicPartition("secret", 0));
            assertThrows(TopicAuthorizationException.class, () -> consumer.partitionsFor("secret"));
            assertThrows(TopicAuthorizationException.class, () -> consumer.endOffsets(secret));
            consumer.assign(secret);
            assertThrows(TopicAuthorizationException.class, () -> consumer.poll(LONG));

            security.createAcls(List.of(topic("reader", READ, "secret")));
            assertEquals(
                    Set.of(),
                    cluster.call(1, ADMIN, ProduceServiceGrpc.getProduceMethod(), write("secret", 1))
                            .errors());
            Awaitility.await()
                    .atMost(LONG)
                    .pollInSameThread()
                    .ignoreException(TopicAuthorizationException.class)
                    .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
        }
        try (BalsaConsumer<byte[], byte[]> consumer = consumer("reader", Map.of("group.id", "closed"))) {
            consumer.subscribe(List.of("open"));
            assertThrows(GroupAuthorizationException.class, () -> consumer.poll(LONG));
        }
        try (BalsaAdmin admin = new BalsaAdmin(cluster.options("reader"))) {
            assertEquals(
                    new PrincipalDescription("User:reader", true),
                    admin.security().describePrincipal());
            assertThrows(
                    ClusterAuthorizationException.class, () -> admin.security().listAcls());
        }
    }

    @Test
    void theAuditLogHasChangesAndFailuresButNoSecret() {
        cluster.addUser("audited", List.of(topic("audited", READ, "open")));
        assertEquals(
                Set.of("TOPIC_AUTHORIZATION_FAILED"),
                cluster.call(1, "audited", TopicServiceGrpc.getDeleteTopicMethod(), "name: 'open'")
                        .errors());
        assertEquals(
                Set.of("CREDENTIALS_INVALID"),
                cluster.call(1, "stranger", TopicServiceGrpc.getListTopicsMethod(), "")
                        .errors());

        assertEquals(
                Set.of("TOPIC_AUTHORIZATION_FAILED"),
                cluster.callOverHttp(2, "audited", TopicServiceGrpc.getDeleteTopicMethod(), "name: 'idle'")
                        .errors());
        assertEquals(
                Set.of("CREDENTIALS_INVALID"),
                cluster.callOverHttp(2, "stranger", TopicServiceGrpc.getListTopicsMethod(), "")
                        .errors());

        String events;
        synchronized (audit) {
            events = audit.list.stream()
                    .map(ILoggingEvent::getFormattedMessage)
                    .collect(Collectors.joining("\n"))
                    .replace('"', '\'');
        }
        for (String expected : List.of(
                "'action':'CreateAcl','entry':'ALLOW User:audited from * READ on LITERAL TOPIC open'",
                "'action':'SetUser','entry':'ScramUser[name=audited,",
                "{'event':'denied','principal':'User:audited','host':'127.0.0.1','listener':'GRPC','operation':'DELETE'",
                "'principal':'User:audited','host':'127.0.0.1','listener':'http','operation':'DELETE'",
                "{'event':'login-failed','principal':'User:stranger'")) {
            assertTrue(events.contains(expected), () -> expected + " in " + events);
        }
        assertFalse(events.contains(AuthorizedCluster.password("")));
    }

    /**
     * All ways of moving records run at once, each with a principal of its own, beside one principal without a quota.
     */
    @Test
    void principalsAreHeldToTheirQuotasAndOthersAreNot() throws Exception {
        for (int i = 0; i < 16; i++) {
            assertEquals(
                    Set.of(),
                    cluster.call(
                                    1,
                                    ADMIN,
                                    ProduceServiceGrpc.getProduceMethod(),
                                    write("full", RECORD_BYTES).repeat(128))
                            .errors());
        }
        int leader = cluster.leader("full");
        int other = BROKERS.get(leader % BROKERS.size());
        Map<String, Throughput> limited = new TreeMap<>();
        for (String user : List.of("library", "unary", "fetch", "forwarded-fetch", "subscribe", "free")) {
            cluster.addUser(user, List.of(topic(user, READ, "full"), topic(user, WRITE, "metered")));
            if (!user.equals("free")) {
                security.setQuota(new ClientQuota("User:" + user, OptionalLong.of(RATE), OptionalLong.of(RATE)));
                limited.put(user, new Throughput());
            }
        }
        cluster.awaitPropagation();
        AtomicBoolean isRunning = new AtomicBoolean(true);
        var subscription = cluster.open(leader, "subscribe", FetchServiceGrpc.getSubscribeMethod(), new Metadata());
        subscription.onResponse(response -> limited.get("subscribe").add(bytes(response.getData())));
        subscription.send("target {topic: 'full'} format: RECORD_FORMAT_ENCODED");
        subscription.halfClose();
        try (ExecutorService clients = Executors.newCachedThreadPool();
                BalsaProducer<byte[], byte[]> producer = producer("library")) {
            Map<String, Callable<Long>> steps = Map.of(
                    "library",
                            () -> {
                                producer.send(new ProducerRecord<>("metered", new byte[4 * RECORD_BYTES]))
                                        .get();
                                return 4L * RECORD_BYTES;
                            },
                    "unary", () -> produce(other, "unary", 4 * RECORD_BYTES),
                    "fetch", () -> fetch(leader, "fetch"),
                    "forwarded-fetch", () -> fetch(other, "forwarded-fetch"));
            List<Future<?>> running = new ArrayList<>();
            steps.forEach((user, step) -> running.add(clients.submit(() -> {
                while (isRunning.get()) {
                    limited.get(user).add(step.call());
                }
                return user;
            })));
            try {
                // A stall of the machine distorts only a short measurement, so this waits for one that is long enough.
                eventually(() -> limited.forEach(
                        (user, measured) -> assertEquals(RATE, measured.bytesPerSecond(), RATE / 10.0, user)));
                limited.forEach((user, measured) ->
                        System.out.printf("%s: %.3f of its quota%n", user, measured.bytesPerSecond() / RATE));

                // With this quota, these requests would be rejected, or take minutes.
                for (int i = 0; i < 20; i++) {
                    produce(leader, "free", 500 << 10);
                    assertTrue(fetch(leader, "free") > 5 * RATE);
                }
            } finally {
                isRunning.set(false);
                subscription.cancel();
            }
            for (Future<?> client : running) {
                client.get();
            }
        }
        security.deleteQuota("User:fetch");
        cluster.awaitPropagation();
        assertTrue(fetch(leader, "fetch") > 5 * RATE);
    }

    /** The rate between two deliveries, after the initial burst. */
    private static final class Throughput {
        private static final long MIN_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(4);

        private long totalBytes;
        private long startBytes;
        private long startNanos;
        private long lastNanos;

        synchronized void add(long bytes) {
            totalBytes += bytes;
            lastNanos = System.nanoTime();
            if (startBytes == 0 && totalBytes > 2.5 * RATE) {
                startBytes = totalBytes;
                startNanos = lastNanos;
            }
        }

        synchronized double bytesPerSecond() {
            return startBytes == 0 || lastNanos - startNanos < MIN_WINDOW_NANOS
                    ? 0
                    : (totalBytes - startBytes) * 1e9 / (lastNanos - startNanos);
        }
    }

    private long produce(int broker, String user, int bytes) {
        assertEquals(
                Set.of(),
                cluster.call(broker, user, ProduceServiceGrpc.getProduceMethod(), write("metered", bytes))
                        .errors());
        return bytes;
    }

    private long fetch(int broker, String user) {
        return bytes(cluster.call(
                        broker,
                        user,
                        FetchServiceGrpc.getFetchMethod(),
                        "partitions {target {topic: 'full'}} format: RECORD_FORMAT_ENCODED")
                .response()
                .getPartitions(0)
                .getData());
    }

    private static long bytes(FetchedData data) {
        return data.getEncodedBatchesList().stream().mapToLong(ByteString::size).sum();
    }

    private static void awaitAssignment(BalsaConsumer<byte[], byte[]> consumer, Set<String> topics) {
        Awaitility.await()
                .atMost(LONG)
                .pollInSameThread()
                .ignoreException(TopicAuthorizationException.class)
                .untilAsserted(() -> {
                    consumer.poll(Duration.ofMillis(50));
                    assertEquals(
                            topics,
                            consumer.assignment().stream()
                                    .map(TopicPartition::topic)
                                    .collect(Collectors.toSet()));
                });
    }

    private BalsaProducer<byte[], byte[]> producer(String user) {
        return new BalsaProducer<>(cluster.options(user), new ByteArraySerializer(), new ByteArraySerializer());
    }

    private BalsaConsumer<byte[], byte[]> consumer(String user, Map<String, Object> more) {
        Map<String, Object> options = cluster.options(user);
        options.putAll(more);
        options.put("auto.offset.reset", "earliest");
        return new BalsaConsumer<>(options, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private static String write(String topic, int bytes) {
        return "writes {target {topic: '" + topic + "'} records {records {value: '" + "v".repeat(bytes) + "'}}} ";
    }

    private static AclBinding topic(String user, Operation operation, String name) {
        return AclBinding.allow("User:" + user, operation, ResourceType.TOPIC, name);
    }

    private static AclBinding group(String user, Operation operation, String name) {
        return AclBinding.allow("User:" + user, operation, ResourceType.GROUP, name);
    }

    private static Logger auditLogger() {
        return (Logger) LoggerFactory.getLogger(AuditLog.LOGGER);
    }
}
