package dev.balsa.broker.server;

import static dev.balsa.broker.server.HttpApi.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class HttpApiTest {
    private static final String PRODUCE = "ProduceService/Produce";
    private static final String FETCH = "FetchService/Fetch";
    private static final String SUBSCRIBE = "FetchService/Subscribe";
    private static final String RECEIVE = "QueueService/Receive";
    private static final String ALLOW_ORIGIN = "Access-Control-Allow-Origin";
    private static final String LIST_TOPICS = "TopicService/ListTopics";

    private static final String APP = "https://app.example";

    private LocalBrokers brokers;
    private HttpApi api;
    private int topics;
    private String target;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        brokers = new LocalBrokers(directory, 1, 1);
        brokers.option("http.listener", "127.0.0.1:" + brokers.frontEndPort(1))
                .option("http.allowed.origins", APP)
                .option("fault.injection.enable", "true")
                .start(1);
        api = new HttpApi(brokers.frontEndPort(1));
        eventually(() -> assertContains(api.get("/readyz"), "200 ok"));
    }

    @AfterAll
    void stop() {
        api.close();
        brokers.close();
    }

    @BeforeEach
    void createTopic() throws Exception {
        String name = "t" + ++topics;
        target = "'target':{'topic':'" + name + "','partition':0}";
        assertContains(api.call("TopicService/CreateTopic", "{'name':'" + name + "','partitions':1}"), "200 {");
        eventually(() -> assertEquals(0, used("http-calls")));
        eventually(() -> assertContains(fetch(""), "'highWatermark':'0'"));
    }

    @Test
    void recordsAreCanonicalUnlessTheQueryAsksForTextOrJson() throws Exception {
        produce(
                "{'keyText':'k','valueJson':{'n':12345678901234567890.10}},{'value':'/w=='},{'keyText':'','valueText':null}");

        assertContains(fetch(""), "'key':'aw=='", "'hasKey':true", "'offset':'0'");
        assertContains(
                fetch("?values=json"),
                "{'keyText':'k','valueJson':{'n':12345678901234567890.10},",
                "{'value':'/w==','hasKey':false",
                "{'keyText':'','hasKey':true,'nullValue':true");
        assertContains(fetch("?values=text&keys=base64"), "{'key':'aw==','valueText':'{");
        assertContains(api.get("/metrics"), "code='OK',method='Produce'");
    }

    @Test
    void mistakesGetARemedy() throws Exception {
        assertContains(api.send(api.request(PRODUCE, "{}").setHeader("Content-Type", "text/plain")), "415 {", "--json");
        assertContains(api.send(api.request(PRODUCE, "").GET()), "405 {", "POST");
        assertContains(
                api.call("ProduceService/ProduceStream", "{}"), "404 {'code':'unimplemented'", "InitProducer, Produce");
        assertContains(api.call("balsa.internal.v1.RelayService/Relay", "{}"), "404 {", "balsa.v1.TopicService");
        assertContains(api.call(PRODUCE, "{'write':[]}"), "400 {", "write is not a field; ProduceRequest has writes");
        assertContains(api.call(PRODUCE, "{'timeoutMs':-1}"), "400 {", "must not be negative");
        assertContains(api.call(PRODUCE, " ".repeat((4 << 20) + 1)), "413 {", "divide the request");
        assertContains(api.call(PRODUCE, "{'writes':[" + "{},".repeat(200_000) + "{}]}"), "400 {", "too many elements");
        assertContains(fetch("?value=text"), "400 {", "values, keys and headers");
        assertContains(
                api.call("TopicService/GetTopic", "{'name':'none'}"),
                "404 {'code':'not_found','reason':'UNKNOWN_TOPIC'",
                "'definitely_not_written':'true'",
                "'type':'google.rpc.ErrorInfo'");
    }

    @Test
    void quotaOfTheClientIdLimitsAResponse() throws Exception {
        produce("{'valueText':'a'}");
        produce("{'valueText':'b'}");
        String quota = "{'quota':{'entity':{'clientId':'slow'},'values':{'consumer_byte_rate':100}}}";
        assertContains(api.call("SecurityService/AlterClientQuota", quota), "200 {");

        HttpRequest.Builder slow =
                api.request(FETCH, "{'partitions':[{" + target + "}]}").header("Balsa-Client-Id", "slow");
        eventually(() -> assertContains(api.send(slow), "'nextOffset':'1'"));
        assertContains(fetch(""), "'nextOffset':'2'");
    }

    @Test
    void otherSitesAreRejected() throws Exception {
        assertContains(api.send(api.request(LIST_TOPICS, "{}").header("Origin", "http://evil.example")), "403 {");
        assertContains(api.send(api.request(LIST_TOPICS, "{}").header("Sec-Fetch-Site", "same-site")), "403 {");
        try (Socket rebound = api.open("evil.example", LIST_TOPICS, "{}")) {
            assertContains(lines(rebound.getInputStream()).readLine(), " 403 ");
        }
    }

    @Test
    void listedOriginMayCallTheApiButNotWithTheBrowsersCredentials() throws Exception {
        HttpHeaders granted = preflight(APP);
        assertEquals(Optional.of(APP), granted.firstValue(ALLOW_ORIGIN));
        assertContains(granted.firstValue("Access-Control-Allow-Headers").orElseThrow(), "Authorization");
        assertEquals(Optional.empty(), granted.firstValue("Access-Control-Allow-Credentials"));
        assertEquals(Optional.empty(), preflight("https://appxexample").firstValue(ALLOW_ORIGIN));

        HttpResponse<InputStream> error = api.respond(api.request("TopicService/GetTopic", "{'name':'none'}")
                .header("Origin", APP)
                .header("Sec-Fetch-Site", "cross-site"));
        assertEquals(404, error.statusCode());
        assertEquals(Optional.of(APP), error.headers().firstValue(ALLOW_ORIGIN));
        assertEquals(
                Optional.empty(),
                api.respond(api.to("/metrics").header("Origin", APP)).headers().firstValue(ALLOW_ORIGIN));
    }

    private HttpHeaders preflight(String origin) throws Exception {
        return api.respond(api.to("/balsa.v1." + LIST_TOPICS)
                        .method("OPTIONS", HttpRequest.BodyPublishers.noBody())
                        .header("Origin", origin)
                        .header("Access-Control-Request-Method", "POST"))
                .headers();
    }

    @Test
    void compressedStreamDeliversEachResponseAtOnce() throws Exception {
        produce("{'valueText':'first'}");
        HttpResponse<InputStream> response =
                api.respond(api.request(SUBSCRIBE, "{" + target + "}").header("Accept-Encoding", "gzip"));
        assertEquals(Optional.of("gzip"), response.headers().firstValue("Content-Encoding"));
        try (InputStream in = new GZIPInputStream(response.body())) {
            assertContains(nextLine(in), "'nextOffset':'1'");
            byte[] noise = new byte[200_000];
            new Random(1).nextBytes(noise);
            String value = Base64.getEncoder().encodeToString(noise);
            produce("{'value':'" + value + "'}");
            String line = nextLine(in);
            while (!line.contains("'nextOffset':'2'")) {
                line = nextLine(in);
            }
            assertTrue(line.contains(value));
            // Ends the stream, so that nothing but a flush can have delivered these lines before.
            api.call("TopicService/DeleteTopic", "{'name':'t" + topics + "'}");
            assertContains(new String(in.readAllBytes(), StandardCharsets.UTF_8), "{\"error\":");
        }
    }

    /** A reader would block for more than the line. */
    private static String nextLine(InputStream in) throws IOException {
        var line = new StringBuilder();
        for (int next = in.read(); next != '\n'; next = in.read()) {
            assertTrue(next >= 0);
            line.append(next == '"' ? '\'' : (char) next);
        }
        return line.toString();
    }

    @Test
    void streamsBeyondTheBudgetOfCompressorsAreSentPlain() throws Exception {
        produce("{'valueText':'" + "a".repeat(5_000) + "'}");
        List<InputStream> streams = new ArrayList<>();
        try {
            for (String encoding = "gzip"; encoding.equals("gzip"); ) {
                assertTrue(streams.size() < 500);
                HttpResponse<InputStream> response =
                        api.respond(api.request(SUBSCRIBE, "{" + target + "}").header("Accept-Encoding", "gzip"));
                streams.add(response.body());
                encoding = response.headers().firstValue("Content-Encoding").orElse("");
            }
            assertContains(nextLine(streams.getLast()), "'nextOffset':'1'");

            HttpResponse<InputStream> unary = api.respond(
                    api.request(FETCH, "{'partitions':[{" + target + "}]}").header("Accept-Encoding", "gzip"));
            assertContains(nextLine(new GZIPInputStream(unary.body())), "'nextOffset':'1'");
        } finally {
            for (InputStream stream : streams) {
                stream.close();
            }
        }
    }

    @Test
    void compressedRequestIsNotInflated() throws Exception {
        assertContains(api.send(api.request(LIST_TOPICS, "{}").header("Content-Encoding", "gzip")), "501 {");
    }

    @Test
    void cancelledHttp2StreamEndsItsReceiveAndLeavesTheConnection() throws Exception {
        String receive = "{'group':'g','topic':'t" + topics + "','waitMs':60000}";
        try (HttpClient client = HttpClient.newHttpClient()) {
            var text = HttpResponse.BodyHandlers.ofString();
            assertEquals(
                    HttpClient.Version.HTTP_2,
                    client.send(api.to("/healthz").build(), text).version());
            var waiting = client.sendAsync(api.request(RECEIVE, receive).build(), text);
            eventually(() -> assertEquals(1, used("http-waiting-calls")));

            waiting.cancel(true);
            eventually(() -> assertEquals(0, used("http-calls")));
            produce("{'valueText':'job'}");

            assertContains(
                    client.send(api.request(RECEIVE, receive).build(), text).body(), "\"deliveryCount\":1");
        }
    }

    @Test
    void uploadThatStallsCountsAsWaiting() throws Exception {
        try (Socket socket = new Socket("127.0.0.1", brokers.frontEndPort(1))) {
            String start =
                    "POST /balsa.v1.%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{"
                            .formatted(LIST_TOPICS);
            socket.getOutputStream().write(start.getBytes(StandardCharsets.US_ASCII));
            eventually(() -> assertEquals(1, used("http-waiting-calls")));

            socket.getOutputStream().write('}');
            assertContains(nextLine(socket.getInputStream()), " 200 ");
        }
    }

    @Test
    void subscriptionSendsALinePerResponseAndEndsWithItsError() throws Exception {
        produce("{'valueText':'first'}");
        try (BufferedReader lines = lines(api.stream(api.request(SUBSCRIBE + "?values=text", "{" + target + "}")))) {
            assertContains(lines.readLine(), "first");
            produce("{'valueText':'second'}");
            assertTrue(lines.lines().anyMatch(line -> line.contains("second")));
            api.call("TopicService/DeleteTopic", "{'name':'t" + topics + "'}");

            assertContains(lines.lines().toList().getLast(), "{\"error\":{\"code\":");
        }
        assertContains(api.call(SUBSCRIBE, "{'target':{'topic':'none'}}"), "404 {");
    }

    @Test
    void connectStreamHasEnvelopes() throws Exception {
        produce("{'valueText':'a'}");
        String body = "{" + target + ",'untilEnd':true}";
        HttpRequest.Builder request = api.request(SUBSCRIBE, "\0\0\0\0" + (char) body.length() + body)
                .setHeader("Content-Type", "application/connect+json");

        try (var in = new DataInputStream(api.stream(request))) {
            assertEquals(0, in.read());
            assertContains(new String(in.readNBytes(in.readInt()), StandardCharsets.UTF_8), "YQ==");
            assertEquals("\2\0\0\0\3{}\n", new String(in.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    /** Last, since a long pause can end the broker's session. */
    @Test
    @Order(Integer.MAX_VALUE)
    void pauseHoldsFetchesUntilTheirDeadlineButNotTheConsole() throws Exception {
        String faults = "balsa.fault.v1alpha1.FaultService/";
        assertContains(api.call(faults + "InjectFault", "{'fault':{'pause':{}},'leaseMs':60000}"), "200 {");
        try {
            assertContains(
                    api.send(api.request(FETCH, "{}").header("Connect-Timeout-Ms", "50")),
                    "504 {'code':'deadline_exceeded'",
                    "'definitely_not_written':'false'");
            assertContains(api.call(LIST_TOPICS, ""), "200 {");
        } finally {
            assertContains(api.call(faults + "HealFaults", "{}"), "200 {");
        }
    }

    @Test
    void waitingCallsStarveNothingAndEndOnDisconnect() throws Exception {
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 300; i++) {
                sockets.add(api.open("localhost", SUBSCRIBE, "{" + target + "}"));
            }
            eventually(() -> assertEquals(sockets.size(), used("http-waiting-calls")));

            assertContains(fetch(""), "200 {");
            assertContains(api.get("/healthz"), "200 ok");
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
        eventually(() -> assertEquals(0, used("http-calls") + used("connections") + used("request-memory")));
    }

    @Test
    void disconnectCancelsALongPoll() throws Exception {
        Socket socket = api.open("localhost", FETCH, "{'partitions':[{" + target + "}],'maxWaitMs':30000}");
        eventually(() -> assertEquals(1, used("http-waiting-calls")));
        socket.close();

        eventually(() -> assertContains(api.get("/metrics"), "code='CANCELLED',method='Fetch'"));
    }

    @Test
    void subscriptionReadsOnlyAsFastAsItsClient() throws Exception {
        // As text, these take 6 MB each, so no socket buffer holds them all.
        String record = "{'value':'" + Base64.getEncoder().encodeToString(new byte[1_000_000]) + "'}";
        try (Socket stalled = api.open("localhost", SUBSCRIBE + "?values=text", "{" + target + "}")) {
            produce(record);
            assertEquals('H', stalled.getInputStream().read());
            for (int i = 1; i < 12; i++) {
                produce(record);
            }

            assertTrue(metric("balsa_fetch_records_total{topic='t" + topics + "'}") < 8);
            eventually(() -> assertTrue(used("fetch-memory") >= 1_000_000));
        }
        eventually(() -> assertEquals(0, used("fetch-memory") + used("http-calls")));
    }

    private long used(String limit) throws Exception {
        return metric("balsa_limit_used{limit='" + limit + "'}");
    }

    private long metric(String series) throws Exception {
        return api.get("/metrics")
                .lines()
                .filter(line -> line.startsWith(series))
                .map(line -> (long) Double.parseDouble(line.substring(series.length())))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no " + series));
    }

    private void produce(String records) throws Exception {
        assertContains(
                api.call(PRODUCE, "{'writes':[{" + target + ",'records':{'records':[" + records + "]}}]}"),
                "'appended'");
    }

    private String fetch(String query) throws Exception {
        return api.call(FETCH + query, "{'partitions':[{" + target + "}]}");
    }

    private static BufferedReader lines(InputStream in) {
        return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    }

    private static void eventually(ThrowingRunnable assertion) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(20))
                .untilAsserted(assertion);
    }
}
