package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import dev.balsa.bench.fairness.HeldCall;
import dev.balsa.broker.config.PortBlock;
import dev.balsa.proto.v1.BrokerLimit;
import dev.balsa.proto.v1.GetClusterResponse;
import dev.balsa.proto.v1.ProduceResponse;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/** A small broker with logins and ACLs, and what its well-behaved users do. Each of their visits opens a connection. */
final class HeldBroker implements AutoCloseable {
    static final int MAX_CONNECTIONS = 32;
    static final int HEAP_MIB = 96;
    static final String PASSWORD = "the-password-of-every-user";
    static final String ADMIN = "admin";
    static final String TENANT = "tenant";
    /** A tenant that may also describe the cluster. */
    static final String MONITOR = "monitor";
    /** The other principal, and the name of its topic and its group. */
    private static final String SHOP = "shop";

    private static final String COMMIT = "group:'shop' offsets{target{topic:'shop'} offset:1}";
    private static final Pattern OFFSET = Pattern.compile("\"baseOffset\":\\s*\"(\\d+)\"");

    final WatchedBroker process;
    final TextCalls admin;
    private final PortBlock ports;
    private final JWSSigner signer;

    HeldBroker(Path home) throws IOException, JOSEException {
        ports = PortBlock.reserve();
        Path password = Files.writeString(Files.createDirectories(home).resolve("password"), PASSWORD);
        RSAKey key = new RSAKeyGenerator(2048).keyID("key").generate();
        signer = new RSASSASigner(key);
        Path keys = Files.writeString(home.resolve("jwks.json"), new JWKSet(key).toString());
        process = WatchedBroker.start(
                home,
                List.of("-Xmx" + HEAP_MIB + "m"),
                List.of(
                        "kafka.listener=127.0.0.1:" + kafkaPort(),
                        "http.listener=127.0.0.1:" + httpPort(),
                        "listener.security.protocol.map=GRPC:SASL_PLAINTEXT,KAFKA:SASL_PLAINTEXT,HTTP:SASL_PLAINTEXT",
                        "authentication.methods=password,jwt",
                        "jwt.jwks.url=" + keys.toUri(),
                        "jwt.issuer=issuer",
                        "jwt.audience=balsa",
                        "authorization.enable=true",
                        "bootstrap.admin.password.file=" + password,
                        "max.connections=" + MAX_CONNECTIONS));
        admin = connect(ADMIN);
    }

    int kafkaPort() {
        return ports.first();
    }

    int httpPort() {
        return ports.first() + 1;
    }

    static String login(String user) {
        return HeldCall.basicLogin(user, PASSWORD);
    }

    /** Returns a login that costs the broker no password hash. */
    String token(String user) throws JOSEException {
        var claims = new JWTClaimsSet.Builder()
                .issuer("issuer")
                .audience("balsa")
                .subject(user)
                .expirationTime(Date.from(Instant.now().plus(Duration.ofHours(1))));
        var token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256).keyID("key").build(), claims.build());
        token.sign(signer);
        return "Bearer " + token.serialize();
    }

    private TextCalls connect(String user) {
        return new TextCalls(process.bootstrap(), login(user));
    }

    /** Creates the users, and the state that {@link TenantRequests} names. */
    void prepare() {
        await("the administrator can log in")
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofSeconds(1))
                .failFast(() -> assertTrue(process.isAlive(), process.log()))
                .ignoreException(StatusRuntimeException.class)
                .until(() -> !limits().isEmpty());
        for (String user : List.of(SHOP, TENANT, MONITOR)) {
            untilAccepted("SecurityService/SetUser", "name:'" + user + "' password:'" + PASSWORD + "'");
        }
        allow(SHOP, "TOPIC", SHOP);
        allow(SHOP, "GROUP", SHOP);
        for (String user : List.of(TENANT, MONITOR)) {
            allow(user, "TOPIC", "wide", "large", "written", "absent");
            allow(user, "GROUP", "idle", "active", "workers", "absent");
            allow(user, "TRANSACTIONAL_ID", "open", "absent");
        }
        untilAccepted("SecurityService/CreateAcls", acl(MONITOR, "CLUSTER", "kafka-cluster", "LITERAL", "DESCRIBE"));
        for (String topic : List.of(SHOP, "wide", "large", "written")) {
            untilAccepted(
                    "TopicService/CreateTopic", "name:'" + topic + "' partitions:" + (topic.equals("wide") ? 20 : 1));
        }
        untilAccepted("QueueService/CreateQueue", "group:'workers' topic:'wide'");
        untilAccepted("OffsetService/CommitOffsets", "group:'idle-0' offsets{target{topic:'wide'}}");
        untilAccepted("OffsetService/CommitOffsets", COMMIT);
        untilAccepted("TransactionService/InitTransactions", "transactional_id:'open-0'");
        for (int i = 0; i < 64; i++) {
            assertNoError(admin.call("ProduceService/Produce", BudgetFillers.write("large", 64 << 10)));
        }
    }

    private void allow(String user, String type, String... prefixes) {
        for (String prefix : prefixes) {
            untilAccepted("SecurityService/CreateAcls", acl(user, type, prefix, "PREFIXED", "ALL"));
        }
    }

    private static String acl(String user, String type, String name, String pattern, String operation) {
        return ("acls{principal:'User:%s' host:'*' resource_type:ACL_RESOURCE_TYPE_%s resource_name:'%s'"
                        + " pattern_type:ACL_PATTERN_TYPE_%s operation:ACL_OPERATION_TYPE_%s"
                        + " permission:ACL_PERMISSION_TYPE_ALLOW}")
                .formatted(user, type, name, pattern, operation);
    }

    private void untilAccepted(String method, String text) {
        await(method)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Duration.ofMinutes(1))
                .ignoreException(StatusRuntimeException.class)
                .untilAsserted(() -> admin.call(method, text));
    }

    /** Returns what {@code balsa cluster limits} shows. */
    List<BrokerLimit> limits() {
        return limits(admin);
    }

    private static List<BrokerLimit> limits(TextCalls calls) {
        return ((GetClusterResponse) calls.call("ClusterService/GetCluster", ""))
                .getBrokersList().stream()
                        .flatMap(broker -> broker.getLimitsList().stream())
                        .toList();
    }

    void shopOverGrpc() {
        try (TextCalls calls = connect(SHOP)) {
            var written = (ProduceResponse) calls.call("ProduceService/Produce", BudgetFillers.write(SHOP, 100));
            assertNoError(written);
            Object fetched = calls.call(
                    "FetchService/Fetch",
                    "max_wait_ms:1000 format:RECORD_FORMAT_RECORDS partitions{target{topic:'shop'} offset:"
                            + written.getResults(0).getAppended().getBaseOffset() + "}");
            assertTrue(fetched.toString().contains("vvv"), fetched::toString);
            assertNoError(calls.call("OffsetService/CommitOffsets", COMMIT));
        }
    }

    void shopOverKafka() throws IOException {
        try (KafkaSocket socket = new KafkaSocket(kafkaPort())) {
            socket.logIn(SHOP, PASSWORD);
            var written = (ProduceResponseData)
                    succeeded(socket.call(TenantRequests.produce(SHOP), 9)).data();
            long offset = written.responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .getFirst()
                    .baseOffset();
            var fetched = (FetchResponseData) succeeded(socket.call(TenantRequests.fetch(SHOP, offset), 12))
                    .data();
            assertTrue(
                    fetched.responses()
                                    .getFirst()
                                    .partitions()
                                    .getFirst()
                                    .records()
                                    .sizeInBytes()
                            > 0,
                    "no records");
            var partition = new OffsetCommitRequestData.OffsetCommitRequestPartition().setCommittedOffset(offset);
            var topic = new OffsetCommitRequestData.OffsetCommitRequestTopic()
                    .setName(SHOP)
                    .setPartitions(List.of(partition));
            succeeded(socket.call(new OffsetCommitRequestData().setGroupId(SHOP).setTopics(List.of(topic)), 8));
        }
    }

    private static AbstractResponse succeeded(AbstractResponse response) {
        assertTrue(response.errorCounts().keySet().stream().allMatch(Errors.NONE::equals), response::toString);
        return response;
    }

    void shopOverHttp(HttpClient.Version version) throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newBuilder().version(version).build()) {
            // Only a request without a body can upgrade the connection.
            assertEquals(version, send(client, SHOP, request("/healthz")).version());
            String written = post(client, SHOP, "ProduceService/Produce", BudgetFillers.write(SHOP, 100));
            Matcher offset = OFFSET.matcher(written);
            String fetched = post(
                    client,
                    SHOP,
                    "FetchService/Fetch",
                    "max_wait_ms:1000 partitions{target{topic:'shop'} offset:" + (offset.find() ? offset.group(1) : "0")
                            + "}");
            assertTrue(fetched.contains("dnZ2"), fetched);
            assertNoError(written + post(client, SHOP, "OffsetService/CommitOffsets", COMMIT));
        }
    }

    void administerOverGrpc() {
        try (TextCalls calls = connect(ADMIN)) {
            assertTrue(calls.call("Health/Check", "").toString().contains("status: SERVING"));
            assertFalse(limits(calls).isEmpty(), "the broker has not reported its limits");
        }
    }

    void administerOverHttp() throws IOException, InterruptedException {
        try (HttpClient client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            send(client, ADMIN, request("/readyz"));
            assertTrue(send(client, ADMIN, request("/metrics")).body().contains("balsa_limit_"));
            assertTrue(post(client, ADMIN, "ClusterService/GetCluster", "").contains("\"limits\""));
        }
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpPort() + path))
                .timeout(Duration.ofMinutes(1));
    }

    private String post(HttpClient client, String user, String method, String text)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = request("/" + TextCalls.method(method).getFullMethodName())
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(TextCalls.json(method, text)));
        return send(client, user, request).body();
    }

    private static HttpResponse<String> send(HttpClient client, String user, HttpRequest.Builder request)
            throws IOException, InterruptedException {
        HttpResponse<String> response =
                client.send(request.header("Authorization", login(user)).build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), () -> response.uri().getPath() + ": " + response.body());
        return response;
    }

    private static void assertNoError(Object response) {
        assertFalse(response.toString().contains("error"), response::toString);
    }

    @Override
    public void close() {
        admin.close();
        process.close();
        ports.close();
    }
}
