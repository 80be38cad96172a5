package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.ANONYMOUS;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static dev.balsa.client.admin.AclBinding.Operation.ALL;
import static dev.balsa.client.admin.AclBinding.Operation.ALTER;
import static dev.balsa.client.admin.AclBinding.Operation.ALTER_CONFIGS;
import static dev.balsa.client.admin.AclBinding.Operation.CREATE;
import static dev.balsa.client.admin.AclBinding.Operation.DELETE;
import static dev.balsa.client.admin.AclBinding.Operation.DESCRIBE;
import static dev.balsa.client.admin.AclBinding.Operation.DESCRIBE_CONFIGS;
import static dev.balsa.client.admin.AclBinding.Operation.IDEMPOTENT_WRITE;
import static dev.balsa.client.admin.AclBinding.Operation.READ;
import static dev.balsa.client.admin.AclBinding.Operation.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.Operation;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.client.admin.NewTopic;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends every call that the client listener serves to every broker, so that it is served once directly and twice
 * forwarded: without credentials, without any ACL, with every right but a needed one, and with only the needed rights.
 * {@link IndirectEffectsTest} covers the topics that a request does not name.
 */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AuthorizationMatrixTest {
    static final String WITHOUT_RIGHTS = "without-rights";

    private record Right(Operation operation, ResourceType type, String name) {
        AclBinding grantedTo(String user) {
            return AclBinding.allow("User:" + user, operation, type, name);
        }
    }

    private enum Kind {
        /** Fails if any right is missing. */
        PLAIN,
        /** Like PLAIN, but is never forwarded. */
        AT_LEADER,
        /** Other rights may replace this one. */
        EITHER,
        /** Succeeds without the right, but omits its resource. */
        LISTING
    }

    /** @param request in protobuf's text format; may fail for any reason that only the responsible broker can find */
    private record Rule(Kind kind, String method, String request, List<Right> rights) {}

    private static final String PUT_MIRROR = "topic: 'copied' partitions: 1 source {cluster_id: 'c' topic_id: 't'}";

    private static final List<Rule> RULES = List.of(
            rule("GetMetadata", "topics: 'orders'", topic(DESCRIBE)),
            listing("GetMetadata", "", topic(DESCRIBE)),
            either("InitProducer", "", cluster(IDEMPOTENT_WRITE)),
            rule("Produce", "writes {target {topic: 'orders'} records {records {value: 'v'}}}", topic(WRITE)),
            rule(
                    "Produce",
                    "transactional_id: 'payments' writes {target {topic: 'orders'} records {records {value: 'v'}}}",
                    id(WRITE),
                    topic(WRITE)),
            rule(
                    "ProduceStream",
                    "forward: true writes {target {topic: 'orders'} records {records {value: 'v'}}}",
                    topic(WRITE)),
            atLeader("ProduceStream", "writes {target {topic: 'orders'} records {records {value: 'v'}}}", topic(WRITE)),
            rule("Fetch", "partitions {target {topic: 'orders'}}", topic(READ)),
            rule("Subscribe", "target {topic: 'orders'} until_end: true", topic(READ)),
            rule("Receive", "group: 'billing' topic: 'orders'", group(READ), topic(READ)),
            rule("Acknowledge", "group: 'billing'", group(READ)),
            rule("RedriveQueue", "group: 'billing'", group(READ)),
            rule("SearchRecords", "topic: 'orders'", topic(READ)),
            rule("ListOffsets", "partitions {target {topic: 'orders'} latest: true}", topic(DESCRIBE)),
            either("CreateTopic", "name: 'orders'", topic(CREATE)),
            either("CreateTopic", "name: 'orders'", cluster(CREATE)),
            rule("GetTopic", "name: 'orders'", topic(DESCRIBE)),
            listing("ListTopics", "", topic(DESCRIBE)),
            rule("DeleteTopic", "name: 'absent'", new Right(DELETE, ResourceType.TOPIC, "absent")),
            rule("AddPartitions", "name: 'orders' partitions: 1", topic(ALTER)),
            rule(
                    "AlterTopic",
                    "name: 'orders' set_configs {key: 'retention.ms' value: '86400000'}",
                    topic(ALTER_CONFIGS)),
            rule("TransferLeadership", "target {topic: 'orders'} to_broker: 99", cluster(ALTER)),
            rule("ReassignPartition", "target {topic: 'orders'} replicas: 99", cluster(ALTER)),
            rule("CancelReassignment", "target {topic: 'orders'}", cluster(ALTER)),
            rule("ElectLeaders", "partitions {topic: 'absent'}", cluster(ALTER)),
            rule("DescribeQuorum", "", cluster(DESCRIBE)),
            rule("DeleteRecords", "target {topic: 'orders'}", topic(DELETE)),
            rule("FindCoordinator", "group: 'billing'", group(DESCRIBE)),
            rule(
                    "GroupHeartbeat",
                    "group: 'billing' member_id: 'm' subscription {topics: 'orders'}",
                    group(READ),
                    topic(DESCRIBE)),
            rule("LeaveGroup", "group: 'billing' member_id: 'absent'", group(READ)),
            listing("ListGroups", "", group(DESCRIBE)),
            rule("ListGroups", "topic: 'orders' include_lag: true", topic(DESCRIBE)),
            rule("DescribeGroup", "group: 'billing'", group(DESCRIBE), topic(DESCRIBE)),
            rule("GetGroupLag", "group: 'billing'", group(DESCRIBE)),
            rule("DeleteGroup", "group: 'absent'", new Right(DELETE, ResourceType.GROUP, "absent")),
            rule(
                    "CommitOffsets",
                    "group: 'billing' offsets {target {topic: 'orders'} offset: 0}",
                    group(READ),
                    topic(READ)),
            rule(
                    "CommitOffsets",
                    "group: 'billing' offsets {target {topic: 'orders'} offset: 0} transaction {transactional_id: 'payments' producer_id: 1}",
                    id(WRITE),
                    group(READ),
                    topic(READ)),
            rule("FetchOffsets", "group: 'billing' partitions {topic: 'orders'}", group(DESCRIBE), topic(DESCRIBE)),
            rule(
                    "ResetOffsets",
                    "group: 'billing' topics: 'orders' earliest: true validate_only: true",
                    group(READ),
                    topic(READ)),
            rule("DeleteOffsets", "group: 'billing' partitions {topic: 'orders'}", group(DELETE), topic(READ)),
            rule("FindTransactionCoordinator", "transactional_id: 'payments'", id(DESCRIBE)),
            rule("InitTransactions", "transactional_id: 'payments'", id(WRITE)),
            rule(
                    "EndTransaction",
                    "transaction {transactional_id: 'payments' producer_id: 1} outcome: TRANSACTION_OUTCOME_ABORT",
                    id(WRITE)),
            rule(
                    "WriteTransaction",
                    "transactional_id: 'payments' sequence: 1 writes {target {topic: 'orders'} records {records {value: 'v'}}}",
                    id(WRITE),
                    topic(WRITE)),
            listing("ListTransactions", "", id(DESCRIBE)),
            rule("DescribeTransaction", "transactional_id: 'payments'", id(DESCRIBE)),
            rule("AbortTransaction", "transactional_id: 'payments'", id(WRITE)),
            rule("DescribeProducers", "target {topic: 'orders'}", topic(READ)),
            either("AbortOpenTransaction", "target {topic: 'orders'}", cluster(ALTER)),
            either("AbortOpenTransaction", "target {topic: 'orders'}", cluster(Operation.CLUSTER_ACTION)),
            rule("CreateQueue", "group: 'billing' topic: 'orders'", group(READ), topic(READ)),
            rule("DescribeQueue", "group: 'billing' topic: 'orders'", group(DESCRIBE), topic(DESCRIBE)),
            rule("ResetQueue", "group: 'billing' topic: 'orders' earliest: true", group(READ), topic(READ)),
            rule("DeleteQueue", "group: 'billing' topic: 'orders'", group(DELETE), topic(READ)),
            new Rule(
                    Kind.LISTING,
                    "ListQueues",
                    "",
                    List.of(new Right(DESCRIBE, ResourceType.GROUP, "listed"), topic(DESCRIBE))),
            rule("DescribeReplication", "topic: 'orders'", topic(DESCRIBE)),
            rule("GetCluster", "", cluster(DESCRIBE)),
            rule("GetActivity", "", cluster(DESCRIBE)),
            rule("ListClients", "", cluster(DESCRIBE)),
            rule("ListElections", "", cluster(DESCRIBE)),
            rule("ListReplicas", "", cluster(DESCRIBE)),
            rule("ListDataDirectories", "", cluster(DESCRIBE)),
            rule("GetFeatures", "", cluster(DESCRIBE)),
            rule("GetMembership", "", cluster(DESCRIBE)),
            rule("ListFaults", "", cluster(DESCRIBE)),
            rule("ListFaults", "broker_id: 2", cluster(DESCRIBE)),
            rule("ListReplicas", "broker_id: 2", cluster(DESCRIBE)),
            rule("ListUsers", "", cluster(DESCRIBE)),
            rule("ListAcls", "", cluster(DESCRIBE)),
            rule("CheckStop", "broker_ids: 1", cluster(DESCRIBE)),
            rule("DrainBroker", "broker_id: 99", cluster(ALTER)),
            rule("UndrainBroker", "broker_id: 99", cluster(ALTER)),
            rule("DecommissionBroker", "broker_id: 99", cluster(ALTER)),
            rule("AddController", "broker_id: 99", cluster(ALTER)),
            rule("RemoveController", "broker_id: 99", cluster(ALTER)),
            rule("Rebalance", "validate_only: true", cluster(ALTER)),
            rule("ChangeReplicationFactor", "topic: 'absent' replication_factor: 1", cluster(ALTER)),
            rule("CancelMoves", "", cluster(ALTER)),
            rule("ListBackups", "", cluster(DESCRIBE)),
            rule("ListBackups", "source_url: 'malformed'", cluster(ALTER)),
            rule("DescribeBackup", "", cluster(ALTER)),
            rule("ScrubStore", "quick: true", cluster(ALTER)),
            rule("GetBackupStatus", "", cluster(DESCRIBE)),
            rule("CreateBackup", "", cluster(ALTER)),
            rule("VerifyBackup", "", cluster(ALTER)),
            rule("DeleteBackup", "", cluster(ALTER)),
            rule("ListOrphanedObjects", "", cluster(DESCRIBE)),
            rule("DeleteOrphanedObjects", "", cluster(ALTER)),
            rule("CancelRestore", "", cluster(ALTER)),
            rule("RestoreBackup", "", cluster(ALTER)),
            rule("UpgradeFeatures", "level: 99", cluster(ALTER)),
            rule("RecoverCluster", "", cluster(ALTER)),
            rule("InjectFault", "", cluster(ALTER)),
            rule("HealFaults", "", cluster(ALTER)),
            rule("ForceRebalance", "", cluster(ALTER)),
            rule("ExpireMember", "", cluster(ALTER)),
            rule("MoveCoordinator", "", cluster(ALTER)),
            rule("SetUser", "name: 'unused' password: 'p'", cluster(ALTER)),
            rule("CloseConnections", "principal: 'User:absent'", cluster(ALTER)),
            rule("DeleteUser", "name: 'absent'", cluster(ALTER)),
            rule(
                    "CreateAcls",
                    "acls {principal: 'User:unused' resource_type: ACL_RESOURCE_TYPE_CLUSTER operation: ACL_OPERATION_TYPE_DESCRIBE}",
                    cluster(ALTER)),
            rule(
                    "DeleteAcls",
                    "filters {principal: 'User:unused' resource_type: ACL_RESOURCE_TYPE_CLUSTER operation: ACL_OPERATION_TYPE_DESCRIBE}",
                    cluster(ALTER)),
            rule("SetQuota", "quota {principal: 'User:unused'}", cluster(ALTER_CONFIGS)),
            rule("DescribeConfigs", "type: CONFIG_RESOURCE_TYPE_TOPIC name: 'orders'", topic(DESCRIBE_CONFIGS)),
            rule("DescribeConfigs", "type: CONFIG_RESOURCE_TYPE_GROUP name: 'billing'", group(DESCRIBE_CONFIGS)),
            rule("DescribeConfigs", "type: CONFIG_RESOURCE_TYPE_BROKER", cluster(DESCRIBE_CONFIGS)),
            rule("AlterConfigs", "type: CONFIG_RESOURCE_TYPE_TOPIC name: 'orders'", topic(ALTER_CONFIGS)),
            rule("AlterConfigs", "type: CONFIG_RESOURCE_TYPE_GROUP name: 'billing'", group(ALTER_CONFIGS)),
            rule("AlterConfigs", "type: CONFIG_RESOURCE_TYPE_BROKER", cluster(ALTER_CONFIGS)),
            rule(
                    "AlterConfigs",
                    "type: CONFIG_RESOURCE_TYPE_BROKER validate_only: true changes {name: 'backup.keep' value: '1'}",
                    cluster(ALTER_CONFIGS),
                    cluster(ALTER)),
            rule("AlterConfigs", "type: CONFIG_RESOURCE_TYPE_BROKER_LOGGER name: '1'", cluster(ALTER_CONFIGS)),
            rule(
                    "AlterConfigs",
                    "type: CONFIG_RESOURCE_TYPE_GROUP name: 'billing' validate_only: true changes {name: 'errors.deadletterqueue.topic.name' value: ' orders'}",
                    group(ALTER_CONFIGS),
                    topic(WRITE)),
            rule(
                    "AlterConfigs",
                    "type: CONFIG_RESOURCE_TYPE_GROUP name: 'listed' replace: true validate_only: true changes {name: 'errors.deadletterqueue.topic.name' value: 'absent'}",
                    new Right(ALTER_CONFIGS, ResourceType.GROUP, "listed"),
                    new Right(WRITE, ResourceType.TOPIC, "absent"),
                    topic(READ)),
            rule("ListConfigResources", "type: CONFIG_RESOURCE_TYPE_TOPIC", cluster(DESCRIBE_CONFIGS)),
            rule("AlterClientQuota", "quota {entity {client_id: 'unused'}}", cluster(ALTER_CONFIGS)),
            rule("ListClientQuotas", "", cluster(DESCRIBE_CONFIGS)),
            rule("AlterUserCredential", "name: 'absent' mechanism: 'SCRAM-SHA-256' remove: true", cluster(ALTER)),
            rule("ListQuotas", "", cluster(DESCRIBE_CONFIGS)),
            rule("PutMirror", PUT_MIRROR, mirror(ALTER), mirror(ALTER_CONFIGS)),
            listing("ListMirrors", "", mirror(DESCRIBE)),
            rule(
                    "Produce",
                    "writes {target {topic: 'copied'} mirror: true topic_id: 'MIRROR_ID' expected_end_offset: 0 encoded_batch: '' producer {}}",
                    mirror(WRITE),
                    mirror(ALTER)),
            rule(
                    "ReportMirrors",
                    "reports {topic_id: 'MIRROR_ID' partitions {state: MIRROR_STATE_COPYING}}",
                    mirror(ALTER)),
            rule(
                    "ImportMirrorOffsets",
                    "group: 'billing' offsets {target {topic: 'copied'} topic_id: 'MIRROR_ID'}",
                    group(READ),
                    mirror(READ),
                    mirror(ALTER)),
            rule("ImportMirrorQueue", "group: 'billing' topic: 'copied'", group(READ), mirror(READ), mirror(ALTER)),
            rule("PromoteMirrors", "topics {topic: 'copied'}", mirror(ALTER)),
            rule("GetPrincipal", ""));

    private final Map<List<Object>, String> users = new HashMap<>();
    private AuthorizedCluster cluster;
    private String mirrorId;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        prepare(new AuthorizedCluster(directory));
    }

    /** Creates the resources that the rules name. */
    void prepare(AuthorizedCluster started) {
        cluster = started;
        cluster.admin().createTopic(new NewTopic("orders", 1, 0));
        cluster.addUser(WITHOUT_RIGHTS, List.of());
        mirrorId = cluster.call(1, ADMIN, MirrorServiceGrpc.getPutMirrorMethod(), PUT_MIRROR)
                .response()
                .getMirror()
                .getTopicId();
        eventually(() -> assertEquals(
                Set.of(),
                cluster.call(1, ADMIN, QueueServiceGrpc.getCreateQueueMethod(), "group: 'listed' topic: 'orders'")
                        .errors()));
        eventually(() -> assertEquals(
                Set.of(),
                cluster.call(
                                1,
                                ADMIN,
                                GroupServiceGrpc.getGroupHeartbeatMethod(),
                                "group: 'billing' member_id: 'm' session_timeout_ms: 600000 subscription {topics: 'orders'}")
                        .errors()));
        eventually(() -> assertEquals(
                Set.of(),
                cluster.call(
                                1,
                                ADMIN,
                                TransactionServiceGrpc.getInitTransactionsMethod(),
                                "transactional_id: 'payments'")
                        .errors()));
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void everyCallHasARule() throws Exception {
        assertEquals(
                new TreeSet<>(methods().keySet()),
                new TreeSet<>(RULES.stream().map(Rule::method).toList()));
    }

    @Test
    void everyCallHasAnEffectThatFitsItsRules() throws Exception {
        assertEquals(new TreeSet<>(methods().keySet()), Effect.OF_CALLS.keySet());
        for (Rule rule : RULES) {
            Effect effect = Effect.OF_CALLS.get(rule.method());
            assertTrue(effect != Effect.ADMINISTRATIVE || rule.rights().contains(cluster(ALTER)), rule::toString);
            assertTrue(
                    effect != Effect.DIRECT
                            || rule.rights().stream()
                                    .anyMatch(right -> right.operation() == CREATE
                                            || (right.type() == ResourceType.TOPIC && right.operation() != DESCRIBE)),
                    rule::toString);
        }
    }

    @TestFactory
    Stream<DynamicTest> everyCallObeysItsRule() throws Exception {
        Map<String, MethodDescriptor<?, ?>> methods = methods();
        return RULES.stream()
                .map(rule -> DynamicTest.dynamicTest(rule.method() + " " + rule.rights(), () -> {
                    for (int broker : rule.kind() == Kind.AT_LEADER ? List.of(cluster.leader("orders")) : BROKERS) {
                        check(
                                rule,
                                user -> cluster.call(broker, user, methods.get(rule.method()), request(rule)),
                                broker);
                    }
                }));
    }

    @TestFactory
    Stream<DynamicTest> everyCallObeysItsRuleOverHttp() throws Exception {
        return checkOver(cluster::callOverHttp, method -> method.getType().clientSendsOneMessage());
    }

    /** Sends one request with the rights of a user. */
    interface Transport {
        RecordedCall<?, ?> call(int broker, String user, MethodDescriptor<?, ?> method, String request);
    }

    /** The brokers take turns, since forwarding does not depend on the transport. */
    Stream<DynamicTest> checkOver(Transport transport, Predicate<MethodDescriptor<?, ?>> isServed) throws Exception {
        Map<String, MethodDescriptor<?, ?>> methods = methods();
        return RULES.stream()
                .filter(rule -> isServed.test(methods.get(rule.method())))
                .map(rule -> DynamicTest.dynamicTest(rule.method() + " " + rule.rights(), () -> {
                    int broker = rule.kind() == Kind.AT_LEADER
                            ? cluster.leader("orders")
                            : BROKERS.get(RULES.indexOf(rule) % BROKERS.size());
                    check(
                            rule,
                            user -> transport.call(broker, user, methods.get(rule.method()), request(rule)),
                            broker);
                }));
    }

    @Test
    void revocationEndsSubscriptionsOverHttp() {
        List<AclBinding> acls = List.of(topic(READ).grantedTo("subscriber"));
        cluster.addUser("subscriber", acls);
        eventually(() -> assertEquals(
                Set.of(),
                cluster.callOverHttp(
                                1,
                                ADMIN,
                                ProduceServiceGrpc.getProduceMethod(),
                                "writes {target {topic: 'orders'} records {records {value: 'v'}}}")
                        .errors()));
        var calls = BROKERS.stream()
                .map(broker -> cluster.callOverHttp(
                        broker, "subscriber", FetchServiceGrpc.getSubscribeMethod(), "target {topic: 'orders'}"))
                .toList();
        eventually(() -> calls.forEach(call -> assertFalse(call.received().isEmpty())));

        cluster.admin().security().deleteAcls(acls);

        calls.forEach(call -> assertEquals(Set.of("TOPIC_AUTHORIZATION_FAILED"), call.errors()));
    }

    @Test
    void aClientCannotClaimAPrincipalAsAForwardingBrokerDoes() {
        var call = cluster.open(
                1, ANONYMOUS, SecurityServiceGrpc.getGetPrincipalMethod(), AuthorizedCluster.forwardedForAdmin());
        call.send("");
        call.halfClose();
        assertEquals("User:ANONYMOUS", call.response().getPrincipal());
    }

    @Test
    void newMirrorTopicNeedsTheRightToCreateIt() {
        String user = userWithOnly(List.of(
                new Right(ALTER, ResourceType.TOPIC, "absent"),
                new Right(ALTER_CONFIGS, ResourceType.TOPIC, "absent")));

        var call =
                cluster.call(1, user, MirrorServiceGrpc.getPutMirrorMethod(), PUT_MIRROR.replace("copied", "absent"));

        assertEquals(Set.of("TOPIC_AUTHORIZATION_FAILED"), call.errors());
    }

    private String request(Rule rule) {
        return rule.request().replace("MIRROR_ID", mirrorId);
    }

    private void check(Rule rule, Function<String, RecordedCall<?, ?>> send, int broker) {
        if (!rule.rights().isEmpty()) {
            assertDenied(rule, send, broker, ANONYMOUS, rule.rights().getFirst());
            assertDenied(rule, send, broker, WITHOUT_RIGHTS, rule.rights().getFirst());
        }
        for (Right right : rule.kind() == Kind.EITHER ? List.<Right>of() : rule.rights()) {
            assertDenied(rule, send, broker, userWithAllBut(right), right);
        }
        String user = userWithOnly(rule.rights());
        // A retriable error, such as an election causes, does not show whether the responsible broker allows the call.
        eventually(() -> {
            RecordedCall<?, ?> call = send.apply(user);
            for (String reason : call.errors()) {
                assertFalse(
                        reason.contains("AUTHORIZATION") || reason.contains("CREDENTIALS"), reason + " at " + broker);
                assertFalse(
                        ErrorReason.valueOf(reason).isRetriable() || reason.equals("INTERNAL"),
                        reason + " at " + broker);
            }
            assertTrue(
                    rule.kind() != Kind.LISTING || mentions(call, rule.rights().getFirst()));
        });
    }

    private void assertDenied(
            Rule rule, Function<String, RecordedCall<?, ?>> send, int broker, String user, Right missing) {
        String who = "user '" + user + "' without " + missing + " at broker " + broker;
        eventually(() -> {
            RecordedCall<?, ?> call = send.apply(user);
            Set<String> errors = call.errors();
            boolean isListing = rule.kind() == Kind.LISTING;
            if (isListing ? mentions(call, missing) : errors.isEmpty()) {
                // Not an AssertionError, which would be retried.
                throw new IllegalStateException("served " + who);
            }
            // The broker checks CREATE on the topic if the cluster does not allow it.
            ResourceType type = missing.operation() == CREATE ? ResourceType.TOPIC : missing.type();
            assertEquals(isListing ? Set.of() : Set.of(type + "_AUTHORIZATION_FAILED"), errors, who);
        });
    }

    private static boolean mentions(RecordedCall<?, ?> call, Right right) {
        return call.received().toString().contains(right.name());
    }

    private String userWithOnly(List<Right> rights) {
        return user(
                List.of("only", rights),
                name -> rights.stream().map(right -> right.grantedTo(name)).toList());
    }

    private String userWithAllBut(Right denied) {
        return user(
                List.of("all but", denied),
                name -> Stream.concat(
                                Stream.of(ResourceType.values()).map(type -> new Right(ALL, type, "*").grantedTo(name)),
                                Stream.of(denied.grantedTo(name).denied()))
                        .toList());
    }

    private String user(List<Object> key, Function<String, List<AclBinding>> acls) {
        String name = "user-" + users.size();
        return users.computeIfAbsent(key, _ -> {
            cluster.addUser(name, acls.apply(name));
            return name;
        });
    }

    /** Asks a broker for its services, so that a new one cannot be missed. */
    private Map<String, MethodDescriptor<?, ?>> methods() throws ReflectiveOperationException {
        Map<String, MethodDescriptor<?, ?>> methods = new HashMap<>();
        for (var service : cluster.call(
                        1, ADMIN, ServerReflectionGrpc.getServerReflectionInfoMethod(), "list_services: ''")
                .response()
                .getListServicesResponse()
                .getServiceList()) {
            // Health checks and reflection reveal nothing about the cluster's data.
            if (!Set.of("grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection")
                    .contains(service.getName())) {
                Class<?> stubs = Class.forName(service.getName().replaceFirst("^balsa", "dev.balsa.proto") + "Grpc");
                for (var method : ((ServiceDescriptor)
                                stubs.getMethod("getServiceDescriptor").invoke(null))
                        .getMethods()) {
                    assertNull(methods.put(method.getBareMethodName(), method));
                }
            }
        }
        return methods;
    }

    private static Rule rule(String method, String request, Right... rights) {
        return new Rule(Kind.PLAIN, method, request, List.of(rights));
    }

    private static Rule atLeader(String method, String request, Right... rights) {
        return new Rule(Kind.AT_LEADER, method, request, List.of(rights));
    }

    private static Rule either(String method, String request, Right... rights) {
        return new Rule(Kind.EITHER, method, request, List.of(rights));
    }

    private static Rule listing(String method, String request, Right... rights) {
        return new Rule(Kind.LISTING, method, request, List.of(rights));
    }

    private static Right topic(Operation operation) {
        return new Right(operation, ResourceType.TOPIC, "orders");
    }

    private static Right mirror(Operation operation) {
        return new Right(operation, ResourceType.TOPIC, "copied");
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
