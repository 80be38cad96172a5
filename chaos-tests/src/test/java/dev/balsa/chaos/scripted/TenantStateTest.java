package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One principal cannot fill a limit of stored state so that another is rejected, not even through failovers. */
class TenantStateTest {
    private static final String GREEDY = "greedy";
    private static final String MODEST = "modest";

    /** A third of {@code state.max.bytes}, at 256 bytes each. */
    private static final int MAX_IDS = 256;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 3)
            .option("authorization.enable", "true")
            .option("super.users", "User:ANONYMOUS")
            .option("state.max.bytes", Integer.toString(3 * 256 * MAX_IDS))
            .option("offsets.topic.num.partitions", "1")
            .option("transaction.state.log.num.partitions", "1")
            .startAll();

    private int names;

    @BeforeEach
    void allowTenants() {
        for (String type : List.of("TOPIC", "GROUP", "TRANSACTIONAL_ID")) {
            var _ = TextCalls.of(cluster)
                    .call(
                            SecurityServiceGrpc.getCreateAclsMethod(),
                            "acls {principal: 'User:*' host: '*' resource_type: ACL_RESOURCE_TYPE_" + type
                                    + " resource_name: '*' pattern_type: ACL_PATTERN_TYPE_LITERAL"
                                    + " operation: ACL_OPERATION_TYPE_ALL permission: ACL_PERMISSION_TYPE_ALLOW}");
        }
        cluster.via(1).createTopic("orders", 1, 3);
        cluster.awaitHealthy();
    }

    @Test
    void transactionalIdsKeepTheirPrincipalThroughARestartOfAllBrokers() {
        MethodDescriptor<?, ?> init = TransactionServiceGrpc.getInitTransactionsMethod();
        IntFunction<String> request = "transactional_id: 'id-%d'"::formatted;
        assertEquals(MAX_IDS * 3 / 4, fill(init, request, "transactional-ids"));
        awaitWarning("transactional-ids");

        cluster.stop(1, 2, 3);
        cluster.start(1, 2, 3);
        assertEquals(0, fill(init, request, "transactional-ids"));
        send(GREEDY, init, request.apply(0));
        for (int i = 0; i < MAX_IDS / 8; i++) {
            send(MODEST, init, request.apply(names++));
        }
    }

    @Test
    void storedGroupsLeaveRoomAfterARestartOfAllBrokers() {
        MethodDescriptor<?, ?> commit = OffsetServiceGrpc.getCommitOffsetsMethod();
        IntFunction<String> request = "group: 'group-%d' offsets {target {topic: 'orders'} offset: 1}"::formatted;
        int first = fill(commit, request, "stored-groups");
        awaitWarning("stored-groups");
        send(MODEST, commit, request.apply(names++));

        cluster.stop(1, 2, 3);
        cluster.start(1, 2, 3);
        int second = fill(commit, request, "stored-groups");
        assertTrue(second < first / 10, second + " after " + first);
        send(GREEDY, commit, request.apply(0).replace("offset: 1", "offset: 2"));
        send(MODEST, commit, request.apply(names++));
    }

    @Test
    void producersLeaveRoomAfterAFailover() {
        MethodDescriptor<?, ?> produce = ProduceServiceGrpc.getProduceMethod();
        IntFunction<String> request = _ -> "writes {target {topic: 'orders'} records {records {value: 'v'}}"
                + " producer {producer_id: " + cluster.via(1).newProducerId() + "}}";
        assertEquals(MAX_IDS * 3 / 4, fill(produce, request, "producers"));
        awaitWarning("producers");
        send(MODEST, produce, request.apply(0));

        restartLeaderOf("orders");
        assertTrue(fill(produce, request, "producers") < MAX_IDS / 16);
        send(MODEST, produce, request.apply(0));
    }

    @Test
    void groupOptionsLeaveRoomAfterARestartOfTheControllers() {
        MethodDescriptor<?, ?> alter = ConfigServiceGrpc.getAlterConfigsMethod();
        IntFunction<String> request = ("type: CONFIG_RESOURCE_TYPE_GROUP name: 'group-%d'"
                + " changes {name: 'share.record.lock.duration.ms' value: '20000'}")::formatted;
        int first = fill(alter, request, "group-options");
        assertEquals(5_000 * 15 / 16 * 3 / 4, first, 2);
        awaitWarning("group-options");

        cluster.stop(1, 2, 3);
        cluster.start(1, 2, 3);
        int second = fill(alter, request, "group-options");
        assertTrue(second < first / 20, second + " after " + first);
        send(MODEST, alter, request.apply(names++));
    }

    /** Sends requests of the greedy principal until its share rejects one, and returns the number of the others. */
    private int fill(MethodDescriptor<?, ?> method, IntFunction<String> request, String limit) {
        int first = names;
        String rejection = "";
        while (rejection.isEmpty()) {
            assertTrue(names - first < 10_000, "Nothing was rejected");
            rejection = trySend(GREEDY, method, request.apply(names++));
        }
        assertTrue(rejection.contains("User:greedy would exceed its fair share"), rejection);
        assertTrue(rejection.contains("limit " + limit), rejection);
        return names - first - 1;
    }

    private void send(String user, MethodDescriptor<?, ?> method, String request) {
        assertEquals("", trySend(user, method, request));
    }

    /** Retries until a limit rejects the request, and returns its error, or until it succeeds, and returns nothing. */
    private String trySend(String user, MethodDescriptor<?, ?> method, String request) {
        return cluster.retry(() -> {
            String outcome;
            try {
                outcome = TextCalls.of(cluster).sendAs(user, method, request).toString();
            } catch (StatusRuntimeException e) {
                outcome = "error: " + e.getMessage();
            }
            boolean isRejected = outcome.contains("`balsa cluster limits`");
            assertTrue(isRejected || !outcome.contains("error"), outcome);
            return isRejected ? outcome : "";
        });
    }

    private void awaitWarning(String limit) {
        cluster.eventually(() -> {
            String health = cluster.via(1).health().toString();
            assertTrue(
                    health.lines()
                            .anyMatch(line -> line.contains("limit " + limit) && line.contains("User:greedy holds")),
                    health);
        });
    }

    private void restartLeaderOf(String topic) {
        int leader = cluster.via(1).leader(topic, 0);
        cluster.kill(leader);
        cluster.advance(Duration.ofSeconds(10));
        cluster.start(leader);
    }
}
