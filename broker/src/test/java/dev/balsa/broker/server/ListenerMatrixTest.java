package dev.balsa.broker.server;

import static dev.balsa.broker.server.AuthorizedCluster.ADMIN;
import static dev.balsa.broker.server.AuthorizedCluster.ANONYMOUS;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.AclBinding;
import dev.balsa.client.admin.ClientListing;
import dev.balsa.client.admin.SecurityAdmin;
import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The authorization matrix on each kind of gRPC listener, and what one listener must not take from another. */
@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // Set before all tests.
class ListenerMatrixTest {
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(30));
    private static final List<String> LISTENERS = List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

    private final AuthorizationMatrixTest matrix = new AuthorizationMatrixTest();
    private final Map<List<Object>, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final Map<String, CertificateAuthority.Issued> certificates = new ConcurrentHashMap<>();
    private List<AclBinding> lent = List.of();
    private PortBlock ports;
    private CertificateAuthority brokerCa;
    private CertificateAuthority sslCa;
    private CertificateAuthority saslCa;
    private AuthorizedCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        ports = PortBlock.reserve();
        brokerCa = CertificateAuthority.openOrCreate(directory.resolve("certificates"));
        sslCa = CertificateAuthority.openOrCreate(directory.resolve("ssl"));
        saslCa = CertificateAuthority.openOrCreate(directory.resolve("sasl"));
        // The peers trust a CA of clients too, so that only the rule against client certificates rejects those.
        Path peerCas = Files.writeString(
                directory.resolve("peers.pem"),
                Files.readString(brokerCa.certificateFile()) + Files.readString(sslCa.certificateFile()));
        cluster = new AuthorizedCluster(
                directory,
                brokers -> brokers.option("grpc.listener.names", String.join(",", LISTENERS))
                        .option("peer.ssl.ca.location", peerCas.toString())
                        .option("http.plaintext.enable", "true")
                        .option("listener.name.ssl.ssl.client.auth", "required")
                        .option(
                                "listener.name.ssl.ssl.ca.location",
                                sslCa.certificateFile().toString())
                        .option("listener.name.sasl_ssl.authentication.methods", "password,certificate")
                        .option(
                                "listener.name.sasl_ssl.ssl.ca.location",
                                saslCa.certificateFile().toString()),
                id -> Map.of(
                        "listeners",
                        LISTENERS.stream()
                                .map(name -> name + "://127.0.0.1:" + port(name, id))
                                .collect(Collectors.joining(","))));
        matrix.prepare(cluster);
    }

    @AfterAll
    void stop() {
        channels.values().forEach(ManagedChannel::shutdownNow);
        cluster.close();
        ports.close();
    }

    /** The administrator's password must add nothing to the rights of the anonymous principal. */
    @TestFactory
    Stream<DynamicTest> plaintext() throws Exception {
        return matrix.checkOver(
                (broker, user, method, request) -> {
                    lendRightsToAnonymous(user);
                    return call(port("PLAINTEXT", broker), Map.of(), forging(ADMIN), method, request);
                },
                _ -> true);
    }

    @TestFactory
    Stream<DynamicTest> ssl() throws Exception {
        return matrix.checkOver(
                (broker, user, method, request) ->
                        call(port("SSL", broker), tls(certificate(named(user))), forging(ANONYMOUS), method, request),
                _ -> true);
    }

    @TestFactory
    Stream<DynamicTest> saslPlaintext() throws Exception {
        return withPasswords("SASL_PLAINTEXT", Map.of());
    }

    @TestFactory
    Stream<DynamicTest> saslSsl() throws Exception {
        return withPasswords("SASL_SSL", tls());
    }

    private Stream<DynamicTest> withPasswords(String listener, Map<String, String> tls) throws Exception {
        return matrix.checkOver(
                (broker, user, method, request) ->
                        call(port(listener, broker), tls, forging(named(user)), method, request),
                _ -> true);
    }

    @Test
    void aListenerTakesOnlyItsOwnCredentials() throws Exception {
        var ofSsl = tls(certificate(ADMIN));
        var ofSasl = tls(saslCa.issue(ADMIN, List.of(), LATER));
        assertEquals("User:admin", identity(port("SSL", 1), ofSsl, ANONYMOUS));
        assertEquals("User:admin", identity(port("SASL_SSL", 1), ofSasl, ANONYMOUS));

        assertEquals("[CREDENTIALS_INVALID]", identity(port("SSL", 1), ofSasl, ANONYMOUS));
        assertEquals("[CREDENTIALS_INVALID]", identity(port("SASL_SSL", 1), ofSsl, ANONYMOUS));
        assertEquals("[CREDENTIALS_INVALID]", identity(port("SSL", 1), tls(certificate("guest")), ADMIN));
        assertEquals("[CREDENTIALS_MISSING]", identity(port("SSL", 1), tls(), ADMIN));
        assertEquals("[CREDENTIALS_MISSING]", identity(port("SASL_SSL", 1), tls(), ANONYMOUS));
        assertEquals("[CREDENTIALS_MISSING]", identity(port("SASL_PLAINTEXT", 1), Map.of(), ANONYMOUS));
        assertEquals("User:ANONYMOUS", identity(cluster.brokers().clientPort(1), ofSsl, ANONYMOUS));
    }

    @Test
    void onlyABrokerCanForwardAPrincipal() throws Exception {
        int peerPort = cluster.brokers().peerPort(1);
        List<String> hosts = List.of("127.0.0.1");
        assertEquals("User:admin", identity(peerPort, tls(brokerCa.issue("peer", hosts, LATER)), ANONYMOUS));

        assertEquals("[TLS_REQUIRED]", identity(peerPort, Map.of(), ANONYMOUS));
        for (var client :
                List.of(tls(), tls(sslCa.issue("peer", hosts, LATER)), tls(saslCa.issue("peer", hosts, LATER)))) {
            assertFalse(identity(peerPort, client, ANONYMOUS).contains("User:"), client::toString);
        }
    }

    @Test
    void plaintextHttpIsAnonymousAndListedApart() {
        try (HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            var channel = new JsonChannel(
                    http, URI.create("http://127.0.0.1:" + cluster.brokers().frontEndPort(2)));
            var call = new RecordedCall<>(channel, SecurityServiceGrpc.getGetPrincipalMethod(), forging(ADMIN));
            call.send("");
            assertEquals("User:ANONYMOUS", call.response().getPrincipal());
        }
        var secure = cluster.callOverHttp(3, ADMIN, SecurityServiceGrpc.getGetPrincipalMethod(), "");
        assertEquals("User:admin", secure.response().getPrincipal());

        Map.of("http", "User:ANONYMOUS", "https", "User:admin")
                .forEach((listener, principal) -> assertEquals(
                        List.of(principal),
                        cluster.admin().security().listClients(listener).clients().stream()
                                .map(ClientListing.Client::principal)
                                .toList()));
        assertThrows(BalsaException.class, () -> cluster.admin().security().listClients("htp"));
    }

    @Test
    void aFetchSessionServesOnlyItsOwner() {
        lendRightsToAnonymous(ADMIN);
        int leader = cluster.leader("orders");
        var fetch = FetchServiceGrpc.getFetchMethod();
        String open = "no_forward: true session {} partitions {target {topic: 'orders'}}";
        int id = call(port("SASL_SSL", leader), tls(), forging(ADMIN), fetch, open)
                .response()
                .getSessionId();
        assertNotEquals(0, id);
        String next = "no_forward: true session {id: " + id + " epoch: 1}";
        String close = "no_forward: true session {id: " + id + " epoch: -1}";

        assertEquals(
                Set.of("FETCH_SESSION_NOT_FOUND"),
                call(port("PLAINTEXT", leader), Map.of(), forging(ADMIN), fetch, next)
                        .errors());
        call(port("PLAINTEXT", leader), Map.of(), forging(ADMIN), fetch, close).response();

        assertEquals(
                Set.of(),
                call(port("SASL_SSL", leader), tls(), forging(ADMIN), fetch, next)
                        .errors());
    }

    private void lendRightsToAnonymous(String user) {
        SecurityAdmin security = cluster.admin().security();
        List<AclBinding> wanted = security.listAcls().stream()
                .filter(acl -> acl.principal().equals("User:" + user))
                .map(acl -> {
                    AclBinding allowed =
                            AclBinding.allow("User:ANONYMOUS", acl.operation(), acl.resourceType(), acl.resourceName());
                    return acl.permission() == AclBinding.Permission.DENY ? allowed.denied() : allowed;
                })
                .toList();
        List<AclBinding> removed =
                lent.stream().filter(acl -> !wanted.contains(acl)).toList();
        if (!removed.isEmpty()) {
            security.deleteAcls(removed);
        }
        if (!lent.containsAll(wanted)) {
            security.createAcls(wanted);
        }
        lent = wanted;
        cluster.awaitPropagation();
    }

    /** These listeners reject an anonymous client before any ACL does. */
    private static String named(String user) {
        return user.equals(ANONYMOUS) ? AuthorizationMatrixTest.WITHOUT_RIGHTS : user;
    }

    /** The user's password, beside headers that pretend to forward a request of the administrator. */
    private static Metadata forging(String user) {
        Metadata headers = AuthorizedCluster.forwardedForAdmin();
        AuthorizedCluster.logIn(user, headers);
        return headers;
    }

    /** Returns the principal, or the errors. */
    private String identity(int port, Map<String, String> tls, String user) {
        var call = call(port, tls, forging(user), SecurityServiceGrpc.getGetPrincipalMethod(), "");
        return call.errors().isEmpty()
                ? call.response().getPrincipal()
                : call.errors().toString();
    }

    private <Q, R> RecordedCall<Q, R> call(
            int port, Map<String, String> tls, Metadata headers, MethodDescriptor<Q, R> method, String request) {
        ManagedChannel channel = channels.computeIfAbsent(
                List.of(port, tls),
                _ -> GrpcChannels.builder("127.0.0.1:" + port, ClientSecurity.of(tls))
                        .build());
        var call = new RecordedCall<>(channel, method, headers);
        call.send(request);
        call.halfClose();
        return call;
    }

    private int port(String listener, int broker) {
        return ports.first() + LISTENERS.size() * broker + LISTENERS.indexOf(listener);
    }

    private CertificateAuthority.Issued certificate(String user) {
        return certificates.computeIfAbsent(user, _ -> assertDoesNotThrow(() -> sslCa.issue(user, List.of(), LATER)));
    }

    private Map<String, String> tls() {
        return Map.of(
                "security.protocol",
                "SSL",
                "ssl.ca.location",
                brokerCa.certificateFile().toString());
    }

    private Map<String, String> tls(CertificateAuthority.Issued own) {
        Map<String, String> options = new HashMap<>(tls());
        options.put("ssl.certificate.location", own.certificate().toString());
        options.put("ssl.key.location", own.key().toString());
        return options;
    }
}
