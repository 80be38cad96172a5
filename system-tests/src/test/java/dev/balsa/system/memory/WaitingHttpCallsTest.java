package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.security.CertificateAuthority;
import dev.balsa.common.tls.Pem;
import dev.balsa.common.tls.Trust;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Thousands of long polls against a broker process. Needs an open file limit of 20,000. */
@Tag("full")
class WaitingHttpCallsTest {
    private static final int CALLS = 5_000;
    private static final int CALLS_AT_ONCE = 500;
    private static final String RECEIVE = "QueueService/Receive";
    private static final String WAIT_FOR_JOB = "{'group':'g','topic':'jobs','waitMs':60000}";
    private static final String FETCH = "FetchService/Fetch";
    private static final String WAIT_FOR_EVENT = "{'partitions':[{'target':{'topic':'events'}}],'maxWaitMs':30000}";
    private static final String WAITING = "http-waiting-calls";

    @TempDir
    Path home;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final Queue<String> errors = new ConcurrentLinkedQueue<>();
    private final AtomicInteger served = new AtomicInteger();
    private SSLContext tls;
    private int port;
    private String address;
    private WatchedBroker broker;
    private HttpClient workers;
    private HttpClient operator;

    @AfterEach
    void stop() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"HTTP_1_1,false", "HTTP_1_1,true", "HTTP_2,false", "HTTP_2,true"})
    void defaultHeapServesFiveThousandWaitingCallsWithoutThreads(HttpClient.Version version, boolean hasTls)
            throws Exception {
        start(version, hasTls, List.of());
        long heapBytes = broker.liveHeapBytes();
        int threads = broker.threads();

        for (int started = 0; started < CALLS; ) {
            for (int i = 0; i < CALLS_AT_ONCE; i += 2) {
                poll(RECEIVE, WAIT_FOR_JOB);
                poll(FETCH, WAIT_FOR_EVENT);
            }
            started += CALLS_AT_ONCE;
            awaitWaiting(started);
        }

        int moreThreads = broker.threads() - threads;
        long callBytes = (broker.liveHeapBytes() - heapBytes) / CALLS;
        long capacity = metric("balsa_limit_max", WAITING);
        System.out.printf(
                "%s, TLS %s: %d more threads, %d bytes per call, room for %d calls%n",
                version, hasTls, moreThreads, callBytes, capacity);
        assertTrue(moreThreads < 50, moreThreads + " more threads");
        assertTrue(capacity * callBytes < (1L << 30) / 5, "the calls are charged less than their " + callBytes + " B");
        assertShortCallsSucceed();
        assertContains(health(), "'healthy':true");

        produce("events");
        eventually(() -> assertEquals(CALLS / 2, served.get() + errors.size()));
        assertTrue(errors.isEmpty(), errors::peek);

        workers.shutdownNow();
        awaitWaiting(0);
        produce("jobs");
        assertContains(call(operator, RECEIVE, WAIT_FOR_JOB), "'deliveryCount':1");
        assertFalse(broker.log().contains(" ERROR "), broker.log());
    }

    @ParameterizedTest
    @EnumSource(HttpClient.Version.class)
    void smallHeapRejectsExcessWaitingCallsAndSaysSo(HttpClient.Version version) throws Exception {
        start(version, false, List.of("-Xmx256m"));

        int started = 0;
        while (errors.isEmpty()) {
            assertTrue(started < 2 * CALLS, "no limit");
            for (int i = 0; i < CALLS_AT_ONCE; i++, started++) {
                poll(RECEIVE, WAIT_FOR_JOB);
            }
            int expected = started;
            eventually(() -> assertEquals(expected, metric("balsa_limit_used", WAITING) + errors.size()));
        }

        System.out.printf("%s: %d calls wait%n", version, started - errors.size());
        errors.forEach(error -> assertContains(error, "429 ", WAITING));
        assertTrue(started > 1_000);
        assertShortCallsSucceed();
        eventually(() -> assertContains(health(), "LIMIT_", WAITING));

        workers.shutdownNow();
        eventually(() -> assertFalse(health().contains("LIMIT_REACHED")));
    }

    @Test
    void idleAndHalfOpenConnectionsLockNoClientOut() throws Exception {
        start(HttpClient.Version.HTTP_1_1, false, List.of("-Xmx256m"));
        // Parsed, these headers would fill the heap.
        byte[] unfinished = ("POST / HTTP/1.1\r\n" + "a:b\r\n".repeat(1_500)).getBytes(StandardCharsets.US_ASCII);

        for (int i = 0; i < 6_000; i++) {
            var socket = new Socket("127.0.0.1", port);
            resources.add(socket);
            if (i >= 4_000) {
                socket.getOutputStream().write(unfinished);
            }
        }

        operator = client(HttpClient.Version.HTTP_1_1);
        assertShortCallsSucceed();
        assertTrue(broker.liveHeapBytes() < 100 << 20);
    }

    private void start(HttpClient.Version version, boolean hasTls, List<String> jvmOptions) throws Exception {
        PortBlock ports = PortBlock.reserve();
        resources.add(ports);
        port = ports.first();
        address = (hasTls ? "https" : "http") + "://127.0.0.1:" + port;
        var options = new ArrayList<>(List.of("http.listener=127.0.0.1:" + port));
        var authority = CertificateAuthority.openOrCreate(home.resolve("ca"));
        if (hasTls) {
            var issued = authority.issue(
                    "broker", List.of("127.0.0.1"), Instant.now().plus(Duration.ofDays(300)));
            options.add("ssl.certificate.location=" + issued.certificate());
            options.add("ssl.key.location=" + issued.key());
            options.add("peer.ssl.ca.location=" + authority.certificateFile());
        }
        tls = SSLContext.getInstance("TLS");
        tls.init(
                null,
                new TrustManager[] {
                    Trust.of(Pem.read(authority.certificateFile()).certificates())
                },
                null);
        broker = WatchedBroker.start(home, jvmOptions, options);
        resources.add(broker);
        workers = client(version);
        operator = client(HttpClient.Version.HTTP_1_1);

        await().atMost(Duration.ofMinutes(2))
                .failFast(() -> assertTrue(broker.isAlive(), broker.log()))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> get(operator, "/readyz").statusCode() == 200);
        // Without TLS, this request upgrades the connection.
        assertEquals(version, get(workers, "/healthz").version());
        for (String topic : List.of("jobs", "events", "other")) {
            assertContains(
                    call(operator, "TopicService/CreateTopic", "{'name':'" + topic + "','partitions':1}"), "200 ");
        }
        eventually(() -> assertContains(call(operator, RECEIVE, "{'group':'g','topic':'jobs'}"), "200 "));
        eventually(() -> assertContains(call(operator, FETCH, WAIT_FOR_EVENT.replace("30000", "0")), "highWatermark"));
    }

    private HttpClient client(HttpClient.Version version) {
        HttpClient client =
                HttpClient.newBuilder().version(version).sslContext(tls).build();
        resources.add(client::shutdownNow);
        return client;
    }

    /** Repeats the call until it returns a record or fails. */
    private void poll(String method, String body) {
        var _ = workers.sendAsync(request(method, body), HttpResponse.BodyHandlers.ofString())
                .whenComplete((response, thrown) -> {
                    if (thrown != null) {
                        errors.add(thrown.toString());
                    } else if (response.body().contains("NO_LEADER")) {
                        // A starved broker can lose its lease for a moment, after which every client retries.
                        poll(method, body);
                    } else if (response.statusCode() != 200 || response.body().contains("\"error\"")) {
                        errors.add(response.statusCode() + " " + response.body());
                    } else if (response.body().contains("\"value\"")) {
                        served.incrementAndGet();
                    } else {
                        poll(method, body);
                    }
                });
    }

    private void awaitWaiting(int calls) {
        await().atMost(Duration.ofMinutes(1))
                .failFast(() -> assertTrue(calls == 0 || errors.isEmpty(), errors::peek))
                .untilAsserted(() -> assertEquals(calls, metric("balsa_limit_used", WAITING)));
    }

    private void assertShortCallsSucceed() throws Exception {
        // Over HTTP/2, the workers' short calls share the connection with their waiting ones.
        for (HttpClient client : List.of(workers, client(HttpClient.Version.HTTP_1_1))) {
            assertContains(call(client, "TopicService/ListTopics", "{}"), "200 ", "jobs");
            for (String path : List.of("/healthz", "/readyz", "/metrics", "/")) {
                assertEquals(200, get(client, path).statusCode(), path);
            }
        }
        produce("other");
    }

    private void produce(String topic) throws Exception {
        String write = "{'writes':[{'target':{'topic':'" + topic + "'},'records':{'records':[{'valueText':'v'}]}}]}";
        assertContains(call(operator, "ProduceService/Produce", write), "'appended'");
    }

    private String health() throws Exception {
        return call(operator, "ClusterService/GetCluster", "{}");
    }

    private long metric(String name, String limit) throws Exception {
        String series = name + "{limit=\"" + limit + "\"}";
        return get(operator, "/metrics")
                .body()
                .lines()
                .filter(line -> line.startsWith(series))
                .map(line -> (long) Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
    }

    /** Returns the status and the body, with apostrophes for quotation marks. */
    private String call(HttpClient client, String method, String body) throws Exception {
        HttpResponse<String> response = client.send(request(method, body), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body().replace('"', '\'');
    }

    private HttpRequest request(String method, String body) {
        return to("/balsa.v1." + method)
                .header("Content-Type", "application/json")
                // Most clients accept it, and a waiting call must not hold a compressor for that.
                .header("Accept-Encoding", method.equals(RECEIVE) ? "gzip" : "identity")
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
    }

    private HttpResponse<String> get(HttpClient client, String path) throws Exception {
        return client.send(to(path).build(), HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder to(String path) {
        return HttpRequest.newBuilder(URI.create(address + path)).timeout(Duration.ofMinutes(2));
    }

    private static void assertContains(String actual, String... parts) {
        for (String part : parts) {
            assertTrue(actual.contains(part), () -> "expected " + part + " in " + actual);
        }
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
    }
}
