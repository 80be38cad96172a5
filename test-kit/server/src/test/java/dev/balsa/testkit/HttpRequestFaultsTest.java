package dev.balsa.testkit;

import static dev.balsa.testkit.Control.assertContains;
import static dev.balsa.testkit.cluster.ClusterOptions.LOOPBACK;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.testkit.cluster.ClusterOptions;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The cluster has one broker, since all brokers would get the same {@code http.listener}. */
@Tag("full")
@Timeout(120)
class HttpRequestFaultsTest {
    private static final String ON_PRODUCE = "'on': 'produce', 'client_id': 'shop', ";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private PortBlock ports;

    @BeforeEach
    void reservePorts() throws Exception {
        ports = PortBlock.reserve();
    }

    @AfterEach
    void close() {
        http.shutdownNow();
        ports.close();
    }

    @Test
    void rulesAndTheVerdictCoverCallsOverHttp() throws Exception {
        var options = new ClusterOptions(
                /* brokers= */ 1,
                /* hasProcesses= */ false,
                LOOPBACK,
                LOOPBACK,
                /* port= */ 0,
                Map.of("http.listener", address()),
                /* log= */ null);
        try (Control kit = Control.start(options)) {
            kit.post("/records", "{'topic': 'orders', 'records': ['first']}");
            Awaitility.await().forever().until(this::isReady);

            kit.rule(ON_PRODUCE + "'do': 'lose_request'");
            assertEquals(503, produce("lost").get().statusCode());
            kit.rule(ON_PRODUCE + "'do': 'error', 'error': 'RECORD_TOO_LARGE'");
            assertContains(produce("rejected").get().body(), "RECORD_TOO_LARGE");
            kit.rule(ON_PRODUCE + "'do': 'lose_response'");
            assertEquals(503, produce("retried").get().statusCode());
            kit.rule(ON_PRODUCE + "'do': 'delay', 'ms': 1");
            assertContains(produce("retried").get().body(), "appended");

            String hold = kit.rule(ON_PRODUCE + "'do': 'hold'");
            Future<HttpResponse<String>> held = produce("held");
            kit.post(hold + "/wait", "");
            assertEquals(List.of("first", "retried", "retried"), kit.values("orders"));
            assertFalse(held.isDone());
            kit.post(hold + "/release", "");
            assertContains(held.get().body(), "appended");

            assertContains(kit.assertFindings("'sent': ['retried', 'held']", "duplicated"), "retried", "client: shop");
        }
    }

    private String address() {
        return LOOPBACK + ":" + ports.first();
    }

    private boolean isReady() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address() + "/readyz"))
                .build();
        return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
    }

    private Future<HttpResponse<String>> produce(String value) {
        String body = """
                {"writes": [{"target": {"topic": "orders"}, "records": {"records": [{"valueText": "%s"}]}}]}
                """.formatted(value);
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + address() + "/balsa.v1.ProduceService/Produce"))
                .header("Content-Type", "application/json")
                .header("Balsa-Client-Id", "shop")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }
}
