package dev.balsa.testkit;

import static dev.balsa.testkit.Control.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.gson.JsonElement;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Faults of groups reach the members of every group protocol. */
@Tag("full")
class GroupFaultsTest extends SharedCluster {
    private static final String PROTOCOLS = """
            GRPC,  max.poll.records=10
            KAFKA, group.protocol=consumer
            KAFKA, partition.assignment.strategy=org.apache.kafka.clients.consumer.RangeAssignor
            KAFKA, partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor
            """;

    private void rebalance(Listener.Reader reader) {
        var done = CompletableFuture.runAsync(
                () -> kit.fault("'do': 'rebalance', 'group': 'billing'"), Thread::startVirtualThread);
        reader.pollUntil(() -> done.isDone() && reader.callbacks().size() >= 3);
        done.join();
        assertEquals(List.of("assigned", "revoked", "assigned"), reader.callbacks());
    }

    @ParameterizedTest
    @CsvSource(textBlock = PROTOCOLS)
    void rebalanceRepeatsWhatIsNotCommittedOnRevocation(Listener listener, String protocol) {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
        try (var reader = listener.reader(kit, false, protocol)) {
            reader.pollUntilCount(1);
            rebalance(reader);
            reader.pollUntilCount(2);
            assertEquals(List.of("o-1", "o-1"), reader.values());
        }
        assertContains(
                kit.assertFindings("'processed': ['o-1', 'o-1']", "processed_twice"),
                "client: biller",
                "rebalance of group",
                "revoked");
    }

    @ParameterizedTest
    @CsvSource(textBlock = PROTOCOLS)
    void commitOnRevocationSucceeds(Listener listener, String protocol) {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
        try (var reader = listener.reader(kit, true, protocol)) {
            reader.pollUntilCount(1);
            rebalance(reader);
            kit.post("/drain", "{'group': 'billing'}");
            kit.post("/records", "{'topic': 'orders', 'records': ['o-2']}");
            reader.pollUntilCount(2);
            assertEquals(List.of("o-1", "o-2"), reader.values());
        }
        kit.assertFindings("'processed': ['o-1', 'o-2']");
    }

    @ParameterizedTest
    @CsvSource(textBlock = PROTOCOLS)
    void expiredMemberLosesItsPartitionsAndRepeatsItsOutput(Listener listener, String protocol) throws Exception {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
        try (var reader = listener.reader(kit, false, protocol);
                var writer = listener.writer(kit)) {
            reader.pollUntilCount(1);
            writer.send("invoices", "i-1");
            kit.fault("'do': 'expire_session', 'group': 'billing', 'member': 'biller'");
            reader.pollUntilCount(2);
            assertEquals(List.of("assigned", "lost", "assigned"), reader.callbacks());
            // At-least-once processing allows this, unless the test says otherwise.
            kit.assertFindings("'processed': ['o-1', 'o-1']");
            kit.assertFindings("'processed': ['o-1', 'o-1'], 'exactly_once': true", "processed_twice");
            writer.send("invoices", "i-1");
        }
        assertContains(kit.assertFindings("", "output_repeated"), "i-1", "expire_session", "transaction");
    }

    @Test
    void coordinatorMovesAndDies() {
        kit.post(
                "/records",
                "{'topic': 'orders', 'records': [{'key': 'k', 'value': 'o-1'}, {'key': 'k', 'value': 'o-2'}]}");
        kit.assertFindings("'unique_keys': ['orders']", "duplicated");
        try (var reader = Listener.KAFKA.reader(kit, false)) {
            reader.pollUntilCount(2);
            JsonElement first = kit.call("GET", "/broker?group=billing", "").get("broker");
            JsonElement second =
                    kit.fault("'do': 'move_coordinator', 'group': 'billing'").get("broker");
            assertNotEquals(first, second);
            assertEquals(second, kit.fault("'do': 'kill', 'group': 'billing'").get("broker"));
            assertEquals(
                    504,
                    kit.send("POST", "/drain", "{'group': 'billing', 'timeout_ms': 0}")
                            .statusCode());
            reader.commit().run();
            kit.post("/drain", "{'group': 'billing'}");
            // A member that is still there must not survive the reset.
            kit.post("/reset", "");
            assertEquals(404, kit.send("GET", "/records?topic=orders", "").statusCode());
        }
    }
}
