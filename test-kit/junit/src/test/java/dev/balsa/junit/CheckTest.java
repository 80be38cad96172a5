package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server with fixed responses stands in for the control API. */
class CheckTest {
    private final Map<String, Object> responses = new ConcurrentHashMap<>();
    private final Map<String, String> requests = new ConcurrentHashMap<>();

    @TempDir
    private Path reports;

    private HttpServer server;
    private Balsa balsa;

    @BeforeEach
    void attach() throws IOException {
        responses.put("GET /cluster", Json.of("kafka", "k:1").with("grpc", "g:1"));
        responses.put("POST /reset", Json.EMPTY);
        responses.put("POST /timeline", "<html>");
        responses.put(
                "POST /verdict",
                Json.of("passed", false)
                        .with("records_checked", 1)
                        .with("report", "lost: o-1")
                        .with("findings", List.of())
                        .with("allowed", List.of())
                        .with("repeats", 0));
        server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
        server.createContext("/", this::respond);
        server.start();
        String control = "http://127.0.0.1:" + server.getAddress().getPort();
        var environment = Map.of("BALSA_CONTROL", control, "BALSA_REPORTS", reports.toString());
        balsa = Balsa.start(ClusterOptions.DEFAULT, new Settings(new Properties(), environment));
        balsa.beginTest("Shop.test");
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void failedCheckNamesItsOwnTimeline() throws IOException {
        for (String file : List.of("Shop.test.html", "Shop.test-2.html")) {
            var failure = assertThrows(
                    AssertionError.class,
                    () -> balsa.check(Expectations.expectations().processed(List.of())));
            assertEquals("lost: o-1\nTimeline: " + reports.resolve(file).toUri(), failure.getMessage());
            assertEquals("<html>", Files.readString(reports.resolve(file)));
        }
        assertEquals("{\"processed\":[],\"stall_timeout_ms\":0}", requests.get("POST /timeline"));
    }

    @Test
    void verdictIsRepeatedIfMoreWasProcessedMeanwhile() {
        balsa.verdict(Expectations.expectations()
                .processed(() -> requests.containsKey("POST /verdict") ? List.of("late") : List.of()));
        assertEquals("{\"processed\":[\"late\"]}", requests.get("POST /verdict"));
    }

    @Test
    void missingTimelineDoesNotHideTheFindings() {
        responses.remove("POST /timeline");
        assertTrue(assertThrows(AssertionError.class, balsa::check).getMessage().startsWith("lost: o-1\n"));
    }

    @Test
    void ruleThatNeverHitIsReportedOnce() {
        addRuleWithoutHits(1);
        assertTrue(assertThrows(AssertionError.class, balsa::failIfRuleNeverHit)
                .getMessage()
                .endsWith("1 never hit"));
        assertThrows(AssertionError.class, balsa::check);
        balsa.failIfRuleNeverHit();
        addRuleWithoutHits(2);
        assertThrows(AssertionError.class, balsa::failIfRuleNeverHit);
    }

    @Test
    void ruleIsClosedWhenItsActionFails() {
        Rule rule = addRuleWithoutHits(1);
        var failure = assertThrows(
                IOException.class,
                () -> rule.during(() -> {
                    throw new IOException();
                }));
        assertTrue(requests.containsKey("DELETE /rules/1"));
        assertEquals(0, failure.getSuppressed().length, "a rule that is gone counts as closed");
    }

    @Test
    void rejectionCarriesTheClustersMessage() {
        var failure = assertThrows(TestClusterException.class, balsa::heal);
        assertEquals("not_found", failure.code());
        assertEquals("there is no POST /heal", failure.getMessage());
    }

    private Rule addRuleWithoutHits(int id) {
        Json status = Json.of("id", id).with("rule", "hold").with("hits", 0);
        responses.put("POST /rules", status);
        responses.put("GET /rules", Json.of("rules", List.of(status)).with("never_hit", List.of(id + " never hit")));
        return balsa.hold(Requests.commit());
    }

    private void respond(HttpExchange exchange) throws IOException {
        try (exchange) {
            String route = exchange.getRequestMethod() + " " + exchange.getRequestURI();
            requests.put(route, new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            Json notFound = Json.of("code", "not_found").with("error", "there is no " + route);
            byte[] body = responses.getOrDefault(route, notFound).toString().getBytes(UTF_8);
            exchange.sendResponseHeaders(responses.containsKey(route) ? 200 : 404, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
