package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.ReceiveResponse;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The ACLs and deadlines of queues, on brokers with logins. Each test's group has the name of its topic. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class QueueDeliveryTest {
    private static final String WAIT = " wait_ms: 30000 ";
    private static final String RECORD = "records {value: 'v'} ";

    private AuthorizedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new AuthorizedCluster(directory);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void revocationEndsWaitsAndAcknowledgements() {
        createQueue("revoked");
        List<AclBinding> acls = addReader("revoked", "revoked");
        produce("revoked", RECORD);
        List<Delivery> held = receive(1, "revoked", "revoked", WAIT).response().getDeliveriesList();
        var calls = BROKERS.stream()
                .map(broker -> receive(broker, "revoked", "revoked", "wait_ms: 60000"))
                .toList();
        BROKERS.forEach(broker -> assertEquals(Set.of(), acknowledge(broker, "revoked", "revoked", "RENEW", held)));

        cluster.admin().security().deleteAcls(List.of(acls.getLast()));
        Set<String> denied = Set.of("TOPIC_AUTHORIZATION_FAILED");
        assertTimeout(Duration.ofSeconds(20), () -> calls.forEach(call -> assertEquals(denied, call.errors())));
        BROKERS.forEach(broker -> assertEquals(denied, acknowledge(broker, "revoked", "revoked", "ACCEPT", held)));
    }

    @Test
    void redriveKeepsTheDeadLettersThatItsCallerMayNotWrite() {
        createQueue("denied");
        cluster.admin().createTopic(new NewTopic("denied-dead", 1, 0));
        call(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: 'denied'"
                        + " changes {name: 'errors.deadletterqueue.topic.name' value: 'denied-dead'}");
        addReader("denied", "denied-dead");
        produce("denied", RECORD);
        var held = receive(1, ADMIN, "denied", WAIT).response().getDeliveriesList();
        assertEquals(Set.of(), acknowledge(1, ADMIN, "denied", "REJECT", held));
        eventually(() -> assertEquals(
                1,
                call(QueueServiceGrpc.getDescribeQueueMethod(), queue("denied"))
                        .getQueues(0)
                        .getCounts()
                        .getDeadLettered()));

        var redrive = QueueServiceGrpc.getRedriveQueueMethod();
        BROKERS.forEach(broker -> assertEquals(
                Set.of("TOPIC_AUTHORIZATION_FAILED"),
                cluster.call(broker, "denied", redrive, "group: 'denied'").errors()));

        assertEquals(1, call(redrive, "group: 'denied'").getRedriven());
    }

    @Test
    void aMirrorWritesOnlyTheDeadLettersOfTopicsThatItMayWrite() {
        String id = call(
                        MirrorServiceGrpc.getPutMirrorMethod(),
                        "topic: 'copied' source {cluster_id: 'c' topic_id: 't'} partitions: 1")
                .getMirror()
                .getTopicId();
        cluster.addUser(
                "mirror",
                List.of(
                        AclBinding.allow(
                                "User:mirror", AclBinding.Operation.ALL, AclBinding.ResourceType.TOPIC, "copied"),
                        AclBinding.allow(
                                "User:mirror", AclBinding.Operation.WRITE, AclBinding.ResourceType.TOPIC, "own")));

        BROKERS.forEach(broker -> eventually(
                () -> assertEquals(Set.of("TOPIC_AUTHORIZATION_FAILED"), mirrorDeadLetter(broker, id, "foreign"))));
        eventually(() -> assertEquals(Set.of(), mirrorDeadLetter(1, id, "own")));
    }

    private Set<String> mirrorDeadLetter(int broker, String topicId, String origin) {
        var batch = new RecordBatchBuilder(0);
        batch.append(1, null, null, List.of(new DeadLetterOrigin(origin, new UUID(1, 1)).toHeader()));
        String write =
                "writes {target {topic: 'copied'} mirror: true topic_id: '%s' expected_end_offset: 0 encoded_batch: '%s'}"
                        .formatted(
                                topicId, TextFormat.escapeBytes(ByteString.copyFrom(batch.build(ProducerStamp.NONE))));
        return cluster.call(broker, "mirror", ProduceServiceGrpc.getProduceMethod(), write)
                .errors();
    }

    /** The simulator rounds up the deadlines between brokers, so it cannot show this. */
    @Test
    void redriveAcceptsItsDeadLettersAfterItsDeadline() throws Exception {
        createQueue("late");
        cluster.admin().createTopic(new NewTopic("late-dead", 1, 0));
        call(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: 'late'"
                        + " changes {name: 'errors.deadletterqueue.topic.name' value: 'late-dead'}");
        var redrive = QueueServiceGrpc.getRedriveQueueMethod();
        BROKERS.forEach(broker -> eventually(() -> assertEquals(
                Set.of(), cluster.call(broker, ADMIN, redrive, "group: 'late'").errors())));

        try (ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor()) {
            for (int round = 0; round < 150; round++) {
                produce("late-dead", RECORD);
                int broker = 1 + round % 3;
                try (var deadline = Context.current().withDeadlineAfter(200L * round, TimeUnit.MICROSECONDS, timer)) {
                    var _ = deadline.call(() -> cluster.call(broker, ADMIN, redrive, "group: 'late'")
                            .errors());
                }
            }
        }

        eventually(() -> assertEquals("", call(redrive, "group: 'late'").getNextPageToken()));
        var deadLetters = call(QueueServiceGrpc.getDescribeQueueMethod(), "group: 'late' topic: 'late-dead'");
        assertEquals(0, deadLetters.getQueues(0).getCounts().getRedelivered(), "no lock has expired");
    }

    private void createQueue(String name) {
        cluster.admin().createTopic(new NewTopic(name, 1, 0));
        eventually(() -> call(QueueServiceGrpc.getCreateQueueMethod(), queue(name)));
        cluster.awaitPropagation();
    }

    private List<AclBinding> addReader(String group, String topic) {
        List<AclBinding> acls = List.of(
                AclBinding.allow("User:" + group, AclBinding.Operation.READ, AclBinding.ResourceType.GROUP, group),
                AclBinding.allow("User:" + group, AclBinding.Operation.READ, AclBinding.ResourceType.TOPIC, topic));
        cluster.addUser(group, acls);
        return acls;
    }

    private void produce(String topic, String records) {
        call(
                ProduceServiceGrpc.getProduceMethod(),
                "writes {target {topic: '%s' partition: 0} records {%s}}".formatted(topic, records));
    }

    private RecordedCall<?, ReceiveResponse> receive(int broker, String user, String name, String fields) {
        return cluster.call(broker, user, QueueServiceGrpc.getReceiveMethod(), queue(name) + fields);
    }

    private Set<String> acknowledge(int broker, String user, String group, String type, List<Delivery> deliveries) {
        String acknowledgements = deliveries.stream()
                .map(delivery -> "acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_%s}"
                        .formatted(delivery.getReceipt(), type))
                .collect(Collectors.joining());
        return cluster.call(
                        broker,
                        user,
                        QueueServiceGrpc.getAcknowledgeMethod(),
                        "group: '" + group + "' " + acknowledgements)
                .errors();
    }

    private <R> R call(MethodDescriptor<?, R> method, String request) {
        var call = cluster.call(1, ADMIN, method, request);
        assertEquals(Set.of(), call.errors(), call::text);
        return call.response();
    }

    private static String queue(String name) {
        return "group: '" + name + "' topic: '" + name + "' ";
    }
}
