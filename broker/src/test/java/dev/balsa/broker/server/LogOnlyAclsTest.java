package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.ANONYMOUS;
import static dev.balsa.broker.server.AuthorizedCluster.BROKERS;
import static dev.balsa.broker.server.AuthorizedCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.AclBinding.Operation;
import dev.balsa.client.admin.AclBinding.ResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Brokers that only log denials, and what their clients leave behind for brokers that enforce the ACLs. */
@Tag("full")
@SuppressWarnings("NullAway.Init") // Set before each test.
class LogOnlyAclsTest {
    private static final String WRITE = "writes {target {topic: 'orders'} records {records {value: 'v'}}}";
    private static final String DEAD_LETTERS =
            "type: CONFIG_RESOURCE_TYPE_GROUP name: 'workers' changes {name: 'errors.deadletterqueue.topic.name' value: 'failed'}";

    private final Logger logger = (Logger) LoggerFactory.getLogger(AuditLog.LOGGER);
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            events.add(event.getFormattedMessage());
        }
    };
    private AuthorizedCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new AuthorizedCluster(directory, brokers -> brokers.option("authorization.log.only", "true"));
        logger.setLevel(Level.INFO);
        appender.start();
        logger.addAppender(appender);
    }

    @AfterEach
    void stop() {
        logger.detachAppender(appender);
        cluster.close();
    }

    @Test
    void everythingIsServedAndTheMissingRightsAreReported() {
        served(ANONYMOUS, ProduceServiceGrpc.getProduceMethod(), WRITE);
        served(ANONYMOUS, FetchServiceGrpc.getFetchMethod(), "partitions {target {topic: 'orders'}}");
        assertEquals(
                1, served(ANONYMOUS, TopicServiceGrpc.getListTopicsMethod(), "").getTopicsCount());
        served(ADMIN, QueueServiceGrpc.getCreateQueueMethod(), "group: 'workers' topic: 'orders'");
        assertEquals(
                Set.of("ANONYMOUS CREATE", "ANONYMOUS WRITE", "ANONYMOUS READ"),
                events.stream()
                        .filter(event -> event.contains("would-deny") && event.contains("orders"))
                        .map(event -> event.replaceAll(".*User:(\\w+).*operation...(\\w+).*", "$1 $2"))
                        .collect(Collectors.toSet()));

        served(ADMIN, TopicServiceGrpc.getCreateTopicMethod(), "name: 'failed' partitions: 1");
        served(ANONYMOUS, ConfigServiceGrpc.getAlterConfigsMethod(), DEAD_LETTERS);
        cluster.awaitPropagation();
        assertTrue(warnings().contains("DEAD_LETTERS_UNAUTHORIZED"), this::warnings);
        served(ADMIN, ConfigServiceGrpc.getAlterConfigsMethod(), DEAD_LETTERS);
        cluster.awaitPropagation();
        assertFalse(warnings().contains("DEAD_LETTERS_UNAUTHORIZED"), this::warnings);
    }

    @Test
    void enforcementReachesForwardedCallsAndEarlierSubscriptions() throws Exception {
        var heartbeat = GroupServiceGrpc.getGroupHeartbeatMethod();
        var init = TransactionServiceGrpc.getInitTransactionsMethod();
        cluster.addUser(
                "shop",
                List.of(
                        AclBinding.allow("User:*", Operation.READ, ResourceType.GROUP, "billing"),
                        AclBinding.allow("User:shop", Operation.WRITE, ResourceType.TRANSACTIONAL_ID, "payments")));
        served(ANONYMOUS, ProduceServiceGrpc.getProduceMethod(), WRITE);
        served(ANONYMOUS, init, "transactional_id: 'payments'");
        String member = "group: 'billing' member_id: 'm' session_timeout_ms: 600000 ";
        String join = member + "subscription {topic_pattern: '.*'}";
        var joined = served(ANONYMOUS, heartbeat, join);
        assertTrue(joined.toString().contains("orders"), joined::toString);

        cluster.brokers().option("authorization.log.only", "false").option("http.listener", "");
        for (int id : BROKERS) {
            cluster.brokers().stop(id);
            cluster.brokers().start(id);
            eventually(() -> assertEquals(
                    Set.of("TOPIC_AUTHORIZATION_FAILED"),
                    cluster.call(id, ANONYMOUS, ProduceServiceGrpc.getProduceMethod(), WRITE)
                            .errors()));
        }

        served("shop", init, "transactional_id: 'payments'");
        eventually(() -> assertEquals(
                Set.of("FENCED_MEMBER_EPOCH"),
                cluster.call(1, ANONYMOUS, heartbeat, member + "member_epoch: " + joined.getMemberEpoch())
                        .errors()));
        assertFalse(served(ANONYMOUS, heartbeat, join).toString().contains("orders"));
    }

    private String warnings() {
        return cluster.admin().describeCluster().warnings().toString();
    }

    private <R> R served(String user, MethodDescriptor<?, R> method, String request) {
        List<R> responses = new CopyOnWriteArrayList<>();
        eventually(() -> {
            RecordedCall<?, R> call = cluster.call(1, user, method, request);
            assertEquals(Set.of(), call.errors(), call::text);
            responses.add(call.response());
        });
        return responses.getFirst();
    }
}
