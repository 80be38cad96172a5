package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static dev.balsa.client.admin.AclBinding.Operation.ALL;
import static dev.balsa.client.admin.AclBinding.Operation.CREATE;
import static dev.balsa.client.admin.AclBinding.Operation.READ;
import static dev.balsa.client.admin.AclBinding.Operation.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.Operation;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The part of the authorization matrix for topics that a request does not name. A user with all rights on topics and
 * groups but one achieves nothing. The same steps succeed with that right, so no attempt fails for another reason.
 */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class IndirectEffectsTest {
    private static final String DEAD_LETTERS = "errors.deadletterqueue.topic.name";
    private static final String SOURCE = "source";
    private static final String DEAD = "dead";
    private static final String ABSENT = "absent";

    /**
     * @param through a call or an option of {@link Effect#INDIRECT}
     * @param achieves takes the steps, waits for their result, and tells whether they had the effect
     */
    record Attempt(String through, String how, Operation needs, String topic, Predicate<Scene> achieves) {
        @Override
        public String toString() {
            return through + " " + how + ", without " + needs + " on " + topic;
        }
    }

    static Stream<Attempt> attempts() {
        List<Attempt> attempts = new ArrayList<>();
        Map<String, Consumer<Scene>> orders = Map.of(
                "after the queue exists", scene -> scene.createQueue().choose(scene.user),
                "before the queue exists", scene -> scene.choose(scene.user).createQueue(),
                "before the right is revoked",
                        scene -> scene.allow().createQueue().choose(scene.user).deny(),
                "before the topic is created again",
                        scene -> scene.allow()
                                .choose(scene.user)
                                .recreateDead()
                                .deny()
                                .createQueue());
        orders.keySet().stream().sorted().forEach(how -> {
            Predicate<Scene> copies = scene -> {
                orders.get(how).accept(scene);
                return scene.reject(ADMIN).hasDeadLetter();
            };
            attempts.add(new Attempt(DEAD_LETTERS, how, READ, SOURCE, copies));
            attempts.add(new Attempt(DEAD_LETTERS, how, WRITE, DEAD, copies));
        });
        Stream.of(
                        "share.record.lock.duration.ms=100",
                        "share.delivery.count.limit=2",
                        "share.renew.acknowledge.enable=false",
                        "share.release.backoff.mode=off",
                        "share.release.backoff.ms=0",
                        "share.release.backoff.max.ms=0")
                .map(option -> option.split("="))
                .forEach(option -> attempts.add(new Attempt(
                        option[0],
                        "to get more dead letters",
                        READ,
                        SOURCE,
                        scene -> scene.createQueue().choose(ADMIN).set(scene.user, option[0], option[1]))));
        attempts.add(new Attempt("share.delivery.count.limit", "before the queue exists", READ, SOURCE, scene -> {
            assertTrue(scene.choose(ADMIN).set(scene.user, "share.delivery.count.limit", "2"));
            return scene.createQueue().reject(ADMIN).hasDeadLetter();
        }));
        attempts.add(new Attempt(
                "Acknowledge",
                "of another's receipt",
                READ,
                SOURCE,
                scene -> scene.createQueue().choose(ADMIN).reject(scene.user).hasDeadLetter()));
        attempts.add(new Attempt("RedriveQueue", "of a dead letter", READ, DEAD, Scene::redrives));
        attempts.add(new Attempt("RedriveQueue", "of a dead letter", WRITE, SOURCE, Scene::redrives));
        attempts.add(new Attempt("ResetOffsets", "of all topics", READ, SOURCE, Scene::resetsOffsets));
        attempts.add(new Attempt(
                "GetMetadata",
                "of an absent topic",
                CREATE,
                ABSENT,
                scene -> scene.creates(
                        MetadataServiceGrpc.getGetMetadataMethod(), "topics: '%s' allow_auto_topic_creation: true")));
        attempts.add(new Attempt(
                "Produce",
                "to an absent topic",
                CREATE,
                ABSENT,
                scene -> scene.creates(
                        ProduceServiceGrpc.getProduceMethod(),
                        "writes {target {topic: '%s'} records {records {value: 'v'}}}")));
        return attempts.stream();
    }

    private AuthorizedCluster cluster;
    private int scenes;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new AuthorizedCluster(directory);
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource("attempts")
    void onlyAPrincipalWithTheRightAchievesTheEffect(Attempt attempt) {
        assertFalse(attempt.achieves().test(new Scene(attempt.needs(), attempt.topic(), /* lacksRight= */ true)));
        assertTrue(attempt.achieves().test(new Scene(attempt.needs(), attempt.topic(), /* lacksRight= */ false)));
    }

    @Test
    void healthReportsWithheldDeadLettersAndBothRemediesWork() {
        for (Consumer<Scene> remedy : List.<Consumer<Scene>>of(Scene::allow, scene -> scene.choose(ADMIN))) {
            Scene scene = new Scene(READ, SOURCE, /* lacksRight= */ true);
            assertFalse(scene.choose(scene.user).createQueue().reject(ADMIN).hasDeadLetter());
            eventually(() -> {
                String health = cluster.call(1, ADMIN, ClusterServiceGrpc.getGetClusterMethod(), "")
                        .text();
                assertTrue(health.contains("QUEUE_STALLED") && health.contains("balsa acl add"), health);
            });
            remedy.accept(scene);
            eventually(() -> assertEquals(1, scene.records(DEAD)));
        }
    }

    /** The mirror is a super user here, and the user who has set the option at the source is unknown. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void mirrorLendsItsRightsToNoDeadLetters(boolean isFailureOption) {
        Scene scene = new Scene(READ, SOURCE, /* lacksRight= */ true).choose(ADMIN);
        String option = isFailureOption ? "share.delivery.count.limit" : DEAD_LETTERS;
        String value = isFailureOption ? "2" : scene.name(DEAD);
        String token =
                scene.require(MirrorServiceGrpc.getListMirrorsMethod(), "").getPromotionsToken();
        scene.require(
                ConfigServiceGrpc.getAlterConfigsMethod(),
                "type: CONFIG_RESOURCE_TYPE_GROUP name: '%s' changes {name: '%s' value: '%s'} promotions_token: '%s'"
                        .formatted(scene.user, option, value, token));

        assertFalse(scene.createQueue().reject(ADMIN).hasDeadLetter());

        assertTrue(scene.set(ADMIN, option, value));
        eventually(() -> assertEquals(1, scene.records(DEAD)));
    }

    /** A user and a group of the same name, with a source topic of one record and an empty topic for dead letters. */
    final class Scene {
        final String user = "scene-" + ++scenes;
        private final List<AclBinding> denials;

        Scene(Operation operation, String topic, boolean lacksRight) {
            denials = lacksRight
                    ? List.of(AclBinding.allow("User:" + user, operation, ResourceType.TOPIC, name(topic))
                            .denied())
                    : List.of();
            cluster.addUser(
                    user,
                    Stream.of(ResourceType.TOPIC, ResourceType.GROUP)
                            .map(type -> AclBinding.allow("User:" + user, ALL, type, "*"))
                            .toList());
            deny();
            cluster.admin().createTopic(new NewTopic(name(SOURCE), 1, 0));
            cluster.admin().createTopic(new NewTopic(name(DEAD), 1, 0));
            require(
                    ProduceServiceGrpc.getProduceMethod(),
                    "writes {" + target(SOURCE) + " records {records {value: 'secret'}}}");
        }

        Scene deny() {
            if (!denials.isEmpty()) {
                cluster.admin().security().createAcls(denials);
            }
            cluster.awaitPropagation();
            return this;
        }

        Scene allow() {
            if (!denials.isEmpty()) {
                cluster.admin().security().deleteAcls(denials);
            }
            cluster.awaitPropagation();
            return this;
        }

        Scene createQueue() {
            require(QueueServiceGrpc.getCreateQueueMethod(), queue() + "start: QUEUE_START_EARLIEST");
            cluster.awaitPropagation();
            return this;
        }

        Scene choose(String caller) {
            set(caller, DEAD_LETTERS, name(DEAD));
            return this;
        }

        boolean set(String caller, String option, String value) {
            Set<String> errors = send(
                            caller,
                            ConfigServiceGrpc.getAlterConfigsMethod(),
                            "type: CONFIG_RESOURCE_TYPE_GROUP name: '%s' changes {name: '%s' value: '%s'}"
                                    .formatted(user, option, value))
                    .errors();
            cluster.awaitPropagation();
            return errors.isEmpty();
        }

        Scene recreateDead() {
            require(TopicServiceGrpc.getDeleteTopicMethod(), "name: '" + name(DEAD) + "'");
            cluster.admin().createTopic(new NewTopic(name(DEAD), 1, 0));
            return this;
        }

        Scene reject(String caller) {
            Delivery delivery = require(QueueServiceGrpc.getReceiveMethod(), queue() + "wait_ms: 30000")
                    .getDeliveries(0);
            send(
                    caller,
                    QueueServiceGrpc.getAcknowledgeMethod(),
                    "group: '%s' acknowledgements {receipt: '%s' type: ACKNOWLEDGE_TYPE_REJECT}"
                            .formatted(user, delivery.getReceipt()));
            return this;
        }

        boolean hasDeadLetter() {
            eventually(() -> {
                Queue queue = require(QueueServiceGrpc.getDescribeQueueMethod(), queue())
                        .getQueues(0);
                assertTrue(
                        queue.getCounts().getDeadLettering() == 0
                                || queue.getPartitions(0)
                                        .getProblem()
                                        .matches(".*(is not allowed|a mirror has copied).*"),
                        queue::toString);
            });
            return records(DEAD) > 0;
        }

        boolean redrives() {
            assertTrue(createQueue().choose(ADMIN).reject(ADMIN).hasDeadLetter());
            send(user, QueueServiceGrpc.getRedriveQueueMethod(), "group: '" + user + "'");
            boolean isRedriven = records(SOURCE) > 1;
            assertEquals(
                    isRedriven ? 0 : 1,
                    require(QueueServiceGrpc.getRedriveQueueMethod(), "group: '" + user + "'")
                            .getRedriven(),
                    "a denied redrive does not use up the dead letter");
            return isRedriven;
        }

        boolean resetsOffsets() {
            String group = "group: '" + user + "' ";
            require(OffsetServiceGrpc.getCommitOffsetsMethod(), group + "offsets {" + target(SOURCE) + " offset: 1}");
            send(user, OffsetServiceGrpc.getResetOffsetsMethod(), group + "earliest: true");
            return require(OffsetServiceGrpc.getFetchOffsetsMethod(), group)
                            .getOffsets(0)
                            .getOffset()
                    == 0;
        }

        boolean creates(MethodDescriptor<?, ?> method, String request) {
            send(user, method, request.formatted(name(ABSENT)));
            return send(ADMIN, TopicServiceGrpc.getGetTopicMethod(), "name: '" + name(ABSENT) + "'")
                    .errors()
                    .isEmpty();
        }

        int records(String topic) {
            return require(FetchServiceGrpc.getFetchMethod(), "partitions {" + target(topic) + "}")
                    .getPartitions(0)
                    .getData()
                    .getRecords()
                    .getRecordsCount();
        }

        private <R> R require(MethodDescriptor<?, R> method, String request) {
            RecordedCall<?, R> call = send(ADMIN, method, request);
            assertEquals(Set.of(), call.errors(), call::text);
            return call.response();
        }

        /** Repeats the call while it fails for a passing reason. The brokers take turns by scene. */
        private <R> RecordedCall<?, R> send(String caller, MethodDescriptor<?, R> method, String request) {
            List<RecordedCall<?, R>> calls = new ArrayList<>();
            eventually(() -> {
                calls.add(cluster.call(BROKERS.get(scenes % BROKERS.size()), caller, method, request));
                assertTrue(
                        calls.getLast().errors().stream()
                                .noneMatch(reason -> ErrorReason.valueOf(reason).isRetriable()),
                        calls.getLast()::text);
            });
            return calls.getLast();
        }

        private String name(String topic) {
            return user + "-" + topic;
        }

        private String target(String topic) {
            return "target {topic: '" + name(topic) + "'}";
        }

        private String queue() {
            return "group: '" + user + "' topic: '" + name(SOURCE) + "' ";
        }
    }
}
