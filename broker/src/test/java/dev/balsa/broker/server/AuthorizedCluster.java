package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.Trust;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

/** Three brokers with TLS, password logins and ACLs. Anonymous clients can connect. */
final class AuthorizedCluster implements AutoCloseable {
    static final List<Integer> BROKERS = List.of(1, 2, 3);
    static final String ADMIN = "admin";
    static final String ANONYMOUS = "";

    private final LocalBrokers brokers;
    private final String trusted;
    private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final BalsaAdmin admin;
    private final HttpClient http;

    AuthorizedCluster(Path directory) throws Exception {
        this(directory, _ -> {});
    }

    AuthorizedCluster(Path directory, Consumer<LocalBrokers> configure) throws Exception {
        this(directory, configure, _ -> Map.of());
    }

    /** @param own the options that differ between the brokers */
    AuthorizedCluster(Path directory, Consumer<LocalBrokers> configure, IntFunction<Map<String, String>> own)
            throws Exception {
        CertificateAuthority authority = CertificateAuthority.openOrCreate(directory.resolve("certificates"));
        CertificateAuthority.Issued broker =
                authority.issue("broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(365)));
        trusted = authority.certificateFile().toString();
        Path password = Files.writeString(directory.resolve("password"), password(ADMIN) + "\n");
        brokers = new LocalBrokers(directory, BROKERS.size(), BROKERS.size())
                .option("ssl.certificate.location", broker.certificate().toString())
                .option("ssl.key.location", broker.key().toString())
                .option("peer.ssl.ca.location", trusted)
                .option("authentication.methods", "password,anonymous")
                .option("authorization.enable", "true")
                .option("bootstrap.admin.password.file", password.toString())
                .option("fault.injection.enable", "true")
                .option("auto.create.topics.enable", "true")
                .option("offsets.topic.num.partitions", "3")
                .option("transaction.state.log.num.partitions", "3");
        configure.accept(brokers);
        for (int id : BROKERS) {
            own.apply(id).forEach(brokers::option);
            brokers.option("http.listener", "127.0.0.1:" + brokers.frontEndPort(id))
                    .start(id);
        }
        eventually(() ->
                assertTrue(BROKERS.stream().allMatch(id -> brokers.node(id).isReady())));
        admin = new BalsaAdmin(options(ADMIN));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(
                null,
                new TrustManager[] {
                    Trust.of(Pem.read(authority.certificateFile()).certificates())
                },
                null);
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .sslContext(tls)
                .build();
    }

    static String password(String user) {
        return "secret of " + user;
    }

    static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(50))
                .untilAsserted(assertion);
    }

    /** Parses a request from protobuf's text format. */
    static <Q> Q request(MethodDescriptor<Q, ?> method, String text) {
        var marshaller = (MethodDescriptor.PrototypeMarshaller<Q>) method.getRequestMarshaller();
        Message.Builder builder =
                ((Message) Objects.requireNonNull(marshaller.getMessagePrototype())).newBuilderForType();
        try {
            TextFormat.merge(text, builder);
        } catch (TextFormat.ParseException e) {
            throw new IllegalArgumentException(method.getFullMethodName() + ": " + text, e);
        }
        return marshaller.getMessageClass().cast(builder.build());
    }

    BalsaAdmin admin() {
        return admin;
    }

    LocalBrokers brokers() {
        return brokers;
    }

    /** Creates a user, and returns once every broker knows it. */
    void addUser(String name, List<AclBinding> acls) {
        admin.security().setUser(name, password(name));
        if (!acls.isEmpty()) {
            admin.security().createAcls(acls);
        }
        awaitPropagation();
    }

    /** A change waits for the brokers only briefly, which may not be enough on a busy machine. */
    void awaitPropagation() {
        long version = BROKERS.stream()
                .mapToLong(id -> brokers.broker(id).image().version())
                .max()
                .orElseThrow();
        eventually(() -> assertTrue(
                BROKERS.stream().allMatch(id -> brokers.broker(id).image().version() >= version)));
    }

    Map<String, Object> options(String user) {
        return new HashMap<>(Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + brokers.clientPort(1),
                "security.protocol",
                "SASL_SSL",
                "ssl.ca.location",
                trusted,
                "sasl.mechanism",
                "PLAIN",
                "sasl.username",
                user,
                "sasl.password",
                password(user)));
    }

    /** Sends one request, and ends the client's side of the call. */
    <Q, R> RecordedCall<Q, R> call(int broker, String user, MethodDescriptor<Q, R> method, String request) {
        RecordedCall<Q, R> call = open(broker, user, method, new Metadata());
        call.send(request);
        call.halfClose();
        return call;
    }

    <Q, R> RecordedCall<Q, R> callOverHttp(int broker, String user, MethodDescriptor<Q, R> method, String request) {
        Metadata headers = new Metadata();
        logIn(user, headers);
        var channel = new JsonChannel(http, URI.create("https://127.0.0.1:" + brokers.frontEndPort(broker)));
        RecordedCall<Q, R> call = new RecordedCall<>(channel, method, headers);
        call.send(request);
        return call;
    }

    /** The headers with which a broker forwards a request of the administrator. */
    static Metadata forwardedForAdmin() {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of("balsa-principal-bin", Metadata.BINARY_BYTE_MARSHALLER),
                ("User:" + ADMIN).getBytes(StandardCharsets.UTF_8));
        headers.put(Metadata.Key.of("balsa-credential-id", Metadata.ASCII_STRING_MARSHALLER), "0");
        headers.put(
                Metadata.Key.of("balsa-expires-at-ms", Metadata.ASCII_STRING_MARSHALLER),
                Long.toString(Long.MAX_VALUE));
        return headers;
    }

    static void logIn(String user, Metadata headers) {
        if (!user.equals(ANONYMOUS)) {
            byte[] credentials = (user + ":" + password(user)).getBytes(StandardCharsets.UTF_8);
            headers.put(
                    Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER),
                    "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
    }

    <Q, R> RecordedCall<Q, R> open(int broker, String user, MethodDescriptor<Q, R> method, Metadata headers) {
        logIn(user, headers);
        ManagedChannel channel = channels.computeIfAbsent(
                broker,
                id -> GrpcChannels.builder(
                                "127.0.0.1:" + brokers.clientPort(id),
                                ClientSecurity.of(Map.of("security.protocol", "SSL", "ssl.ca.location", trusted)))
                        .build());
        return new RecordedCall<>(channel, method, headers);
    }

    int leader(String topic) {
        return call(1, ADMIN, MetadataServiceGrpc.getGetMetadataMethod(), "topics: '" + topic + "'")
                .response()
                .getTopics(0)
                .getPartitions(0)
                .getLeader()
                .getLeaderId();
    }

    @Override
    public void close() {
        admin.close();
        http.shutdownNow();
        channels.values().forEach(ManagedChannel::shutdownNow);
        brokers.close();
    }
}
