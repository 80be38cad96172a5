package dev.balsa.testkit;

import static dev.balsa.testkit.Control.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonParser;
import com.google.protobuf.ByteString;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.ConfigAdmin;
import dev.balsa.client.queue.Acknowledgement;
import dev.balsa.client.queue.Delivery;
import dev.balsa.client.queue.QueueConsumer;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ListConfigResourcesRequest;
import dev.balsa.proto.v1.OptionChange;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.testkit.cluster.Topics;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule has the same effect on both listeners, and the verdict tells a bug from its fix. */
@Tag("full")
class RequestFaultsTest extends SharedCluster {
    private static final String NO_IDEMPOTENCE = "enable.idempotence=false";

    @ParameterizedTest
    @EnumSource
    void lostResponseDuplicatesOnlyWithoutIdempotence(Listener listener) throws Exception {
        kit.rule("'on': 'produce', 'do': 'lose_response', 'topic': 'orders'");
        try (var safe = listener.writer(kit)) {
            safe.send("orders", "o-1");
        }
        kit.assertFindings("");
        kit.rule("'on': 'produce', 'do': 'lose_response', 'client_id': 'shop'");
        try (var unsafe = listener.writer(kit, NO_IDEMPOTENCE)) {
            unsafe.send("orders", "o-2");
        }
        assertEquals(List.of("o-1", "o-2", "o-2"), kit.values("orders"));
        assertContains(
                kit.assertFindings("", "duplicated"),
                "o-2",
                "client: shop",
                "lose_response",
                "enable.idempotence=true");
    }

    @ParameterizedTest
    @EnumSource
    void retriesOfUnwrittenAndRepeatedRecordsAreNoDuplicates(Listener listener) throws Exception {
        kit.rule("'on': 'produce', 'do': 'lose_request', 'skip': 1");
        kit.rule("'on': 'produce', 'do': 'error', 'error': 'NOT_ENOUGH_REPLICAS', 'skip': 2");
        try (var writer = listener.writer(kit, NO_IDEMPOTENCE)) {
            for (int i = 0; i < 4; i++) {
                // Identical batches of one millisecond would be indistinguishable from a retry.
                long nowMs = System.currentTimeMillis();
                writer.send("orders", "ping");
                Awaitility.await()
                        .pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> System.currentTimeMillis() > nowMs + 1);
            }
        }
        assertEquals(4, kit.values("orders").size());
        kit.assertFindings("");
    }

    @ParameterizedTest
    @EnumSource
    void rulesHitTheRequestsOfAQueue(Listener listener) {
        ManagedChannel channel =
                GrpcChannels.builder(kit.addresses.grpc().split(",", -1)[0]).build();
        try {
            var configs = ConfigServiceGrpc.newBlockingStub(channel);
            var type = ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP;
            var options = AlterConfigsRequest.newBuilder().setType(type).setName("billing");
            Map.of(
                            "share.auto.offset.reset",
                            "earliest",
                            "share.record.lock.duration.ms",
                            "1000",
                            "share.heartbeat.interval.ms",
                            "100")
                    .forEach((name, value) -> options.addChangesBuilder()
                            .setName(name)
                            .setValue(value)
                            .setOperation(OptionChange.Operation.OPERATION_SET));
            var _ = configs.alterConfigs(options.build());
            kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
            kit.rule("'on': 'receive', 'do': 'lose_response', 'topic': 'orders', 'group': 'billing'");
            kit.rule(
                    "'on': 'acknowledge', 'do': 'error', 'error': 'INVALID_REQUEST', 'applied': true, 'topic': 'orders'");
            try (var reader = listener.queueReader(kit)) {
                reader.pollUntilCount(1);
                assertContains(
                        kit.send("POST", "/drain", "{'group': 'billing', 'timeout_ms': 1}")
                                .body(),
                        "1 unfinished");
                assertThrows(RuntimeException.class, reader.commit()::run);
                kit.post("/drain", "{'group': 'billing'}");
            }
            kit.assertFindings("'processed': ['o-1', 'o-1']");
            kit.assertFindings("'processed': ['o-1', 'o-1'], 'exactly_once': true", "processed_twice");
            assertContains(kit.assertFindings("'processed': []", "finished_unprocessed"), "has accepted");
            kit.post("/reset", "");
            var listing = ListConfigResourcesRequest.newBuilder().setType(type).build();
            Awaitility.await().until(() -> configs.listConfigResources(listing).getNamesCount() == 0);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void acknowledgeFaultWaitsForTheOutcomeOfARecord() {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1', 'o-2']}");
        kit.rule("'on': 'acknowledge', 'do': 'error', 'error': 'INVALID_REQUEST', 'topic': 'orders'");
        var options = Map.of(
                "bootstrap.servers", kit.addresses.grpc(), "group.id", "billing", "auto.offset.reset", "earliest");
        try (var queue = new QueueConsumer(options, "orders")) {
            List<Delivery> held = queue.receive(2, Duration.ofSeconds(30));
            queue.acknowledge(Acknowledgement.renew(held.get(0).receipt()));
            queue.acknowledge(Acknowledgement.giveBack(held.get(1).receipt()));

            assertThrows(
                    RuntimeException.class,
                    () -> queue.acknowledge(Acknowledgement.accept(held.get(0).receipt())));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyUnfinishedAndDeadLetteredRecordsOfAQueueMayBeUnprocessed(boolean hasDeadLetters) {
        kit.post("/records", "{'topic': 'orders', 'records': ['rejected', 'held', 'accepted', 'last']}");
        if (hasDeadLetters) {
            kit.post("/records", "{'topic': 'failed', 'records': ['earlier']}");
            try (var admin = new BalsaAdmin(Map.of("bootstrap.servers", kit.addresses.grpc()))) {
                admin.configs()
                        .alter(
                                ConfigAdmin.Scope.GROUP,
                                "billing",
                                Map.of("errors.deadletterqueue.topic.name", "failed"),
                                List.of());
            }
        }
        var options = Map.of(
                "bootstrap.servers", kit.addresses.grpc(), "group.id", "billing", "auto.offset.reset", "earliest");
        try (var queue = new QueueConsumer(options, "orders")) {
            List<Delivery> held = queue.receive(4, Duration.ofSeconds(30));
            queue.acknowledge(Acknowledgement.reject(held.get(0).receipt(), "invalid"));
            queue.acknowledge(Acknowledgement.accept(held.get(2).receipt()));
        }
        // Two records are left unfinished on purpose.
        String unfinished = "'allow': ['stalled'], 'stall_timeout_ms': 0, ";
        kit.assertFindings(unfinished + "'processed': ['rejected', 'accepted']");
        assertContains(
                kit.assertFindings(unfinished + "'processed': ['rejected']", "finished_unprocessed"), "offset 2");
        if (hasDeadLetters) {
            Awaitility.await().until(() -> kit.values("failed").contains("rejected"));
            kit.assertFindings(unfinished + "'processed': ['accepted']");
        } else {
            assertContains(
                    kit.assertFindings(unfinished + "'processed': ['accepted']", "finished_unprocessed"), "dropped");
        }
    }

    @ParameterizedTest
    @EnumSource
    void unreplicatedWriteIsLostOnlyWithAcksOne(Listener listener) throws Exception {
        kit.fault("'do': 'lose_unreplicated', 'topic': 'orders'");
        try (var safe = listener.writer(kit)) {
            safe.send("orders", "o-1");
        }
        kit.assertFindings("");
        String rule = "/rules/"
                + kit.fault("'do': 'lose_unreplicated', 'topic': 'orders'").get("id");
        try (var unsafe = listener.writer(kit, "acks=1", NO_IDEMPOTENCE)) {
            unsafe.send("orders", "same");
        }
        kit.call("DELETE", rule, "");
        // An equal record at the same offset must not hide the loss.
        kit.post("/records", "{'topic': 'orders', 'records': ['same']}");
        assertEquals(List.of("o-1", "same"), kit.values("orders"));
        assertContains(kit.assertFindings("", "lost"), "offset 1", "client: shop", "lose_unreplicated", "acks=all");
    }

    @ParameterizedTest
    @EnumSource
    void errorArrivesBeforeOrAfterTheEffect(Listener listener) throws Exception {
        kit.rule("'on': 'produce', 'do': 'error', 'error': 'MESSAGE_TOO_LARGE'");
        kit.rule("'on': 'produce', 'do': 'error', 'error': 'RECORD_TOO_LARGE', 'applied': true");
        try (var writer = listener.writer(kit, NO_IDEMPOTENCE)) {
            for (String value : List.of("rejected", "written")) {
                var failure = assertThrows(ExecutionException.class, () -> writer.send("orders", value));
                assertEquals(
                        "RecordTooLargeException", failure.getCause().getClass().getSimpleName());
            }
            assertEquals(List.of("written"), kit.values("orders"));
            assertContains(
                    kit.assertFindings("", "send_error_ignored"), "rejected", "client: shop", "MESSAGE_TOO_LARGE");
            kit.assertFindings("'sent': ['written']");
            kit.assertFindings("'sent': ['rejected']", "send_error_ignored");
            writer.send("dead-letters", "rejected");
            kit.assertFindings("");
        }
    }

    @ParameterizedTest
    @EnumSource
    void holdLastsUntilItsRelease(Listener listener) throws Exception {
        try (var writer = listener.writer(kit)) {
            for (boolean isApplied : List.of(false, true)) {
                String rule = kit.rule("'on': 'produce', 'do': 'hold', 'applied': " + isApplied);
                Future<?> sent = writer.start("orders", "o-" + isApplied);
                assertEquals(1, kit.post(rule + "/wait", "").get("held").getAsInt());
                assertEquals(isApplied, kit.values("orders").contains("o-" + isApplied));
                assertFalse(sent.isDone());
                kit.post(rule + "/release", "");
                sent.get();
            }
        }
        kit.assertFindings("");
    }

    @ParameterizedTest
    @EnumSource
    void heldRequestOfACrashedClientIsDiscarded(Listener listener) throws Exception {
        String rule = kit.rule("'on': 'produce', 'do': 'hold'");
        try (var writer = listener.writer(kit)) {
            var _ = writer.start("orders", "abandoned");
            kit.post(rule + "/wait", "");
        }
        kit.call("DELETE", rule, "");
        kit.rule("'on': 'produce', 'do': 'delay', 'ms': 300, 'applied': false");
        try (var writer = listener.writer(kit)) {
            writer.send("orders", "later");
        }
        assertEquals(List.of("later"), kit.values("orders"));
        kit.assertFindings("");
    }

    @ParameterizedTest
    @EnumSource
    void delayBeyondTheRequestTimeoutCausesARetry(Listener listener) throws Exception {
        kit.rule("'on': 'produce', 'do': 'delay', 'ms': 60000");
        try (var writer = listener.writer(kit, NO_IDEMPOTENCE, "request.timeout.ms=1000")) {
            writer.send("orders", "o-1");
        }
        assertContains(kit.assertFindings("", "duplicated"), "delay of 60000 ms");
    }

    @Test
    void countsSpanBrokersAndTheirRestartsAndIgnoreForwarding() {
        String rule = kit.rule("'on': 'produce', 'do': 'lose_request', 'skip': 3, 'times': 2");
        String[] brokers = kit.addresses.grpc().split(",");
        List<String> outcomes = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            outcomes.add(produceThrough(brokers[i % 3]));
            if (i == 1) {
                kit.fault("'do': 'restart', 'topic': 'orders'");
                kit.call("GET", "/broker?topic=orders", "");
            }
        }
        assertEquals(List.of("OK", "OK", "OK", "UNAVAILABLE", "UNAVAILABLE", "OK"), outcomes);
        assertEquals(2, kit.hits(rule));
    }

    private static String produceThrough(String broker) {
        ManagedChannel channel = GrpcChannels.builder(broker).build();
        try {
            ProduceRequest.Builder request = ProduceRequest.newBuilder();
            request.addWritesBuilder()
                    .setTarget(Topics.target("orders", 0))
                    .getRecordsBuilder()
                    .addRecordsBuilder();
            var _ = ProduceServiceGrpc.newBlockingStub(channel).produce(request.build());
            return "OK";
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode().name();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void subscriptionIsHitAtEveryBroker() {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
        var request = SubscribeRequest.newBuilder()
                .setTarget(Topics.target("orders", 0))
                .setUntilEnd(true)
                .build();
        for (String broker : kit.addresses.grpc().split(",")) {
            kit.rule("'on': 'fetch', 'do': 'lose_response'");
            ManagedChannel channel = GrpcChannels.builder(broker).build();
            try {
                var stub = FetchServiceGrpc.newBlockingStub(channel);
                var lost = assertThrows(
                        StatusRuntimeException.class,
                        () -> stub.subscribe(request).next());
                assertEquals(Status.Code.UNAVAILABLE, lost.getStatus().getCode());
                assertEquals(
                        1, stub.subscribe(request).next().getData().getRecords().getRecordsCount());
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void consumerRecoversFromAFaultInEachOfItsRequests(Listener listener) {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1', 'o-2']}");
        List<String> rules = new ArrayList<>();
        for (String on : List.of(
                "'metadata'",
                "'fetch', 'topic': 'orders'",
                "'join', 'group': 'billing'",
                "'heartbeat'",
                "'commit', 'topic': 'orders'")) {
            String error = on.startsWith("'fetch") || on.startsWith("'metadata") ? "NO_LEADER" : "NOT_COORDINATOR";
            rules.add(kit.rule("'on': " + on + ", 'do': 'error', 'error': '" + error + "'"));
            rules.add(kit.rule("'on': " + on + ", 'do': 'lose_response'"));
        }
        try (var reader = listener.reader(kit, false)) {
            reader.pollUntilCount(2);
            reader.commit().run();
            reader.pollUntil(() -> rules.stream().allMatch(rule -> kit.hits(rule) == 1));
            assertEquals(List.of("o-1", "o-2"), reader.values());
        }
        kit.assertFindings("'processed': ['o-1', 'o-2']");
        assertContains(
                kit.assertFindings(
                        "'processed': [{'topic': 'orders', 'partition': 0, 'offset': 0}]", "committed_unprocessed"),
                "o-2",
                "client: biller");
    }

    @ParameterizedTest
    @EnumSource
    void transactionSurvivesALostResponseToItsEnd(Listener listener) throws Exception {
        kit.rule("'on': 'end_transaction', 'do': 'lose_response', 'transactional_id': 't'");
        try (var writer = listener.writer(kit, "transactional.id=t")) {
            writer.transaction("init");
            writer.transaction("begin");
            writer.send("orders", "o-1");
            writer.transaction("commit");
            writer.transaction("begin");
            writer.send("orders", "o-2");
            kit.fault("'do': 'abort_transaction', 'transactional_id': 't'");
            assertThrows(RuntimeException.class, () -> writer.transaction("commit"));
        }
        assertEquals(List.of("o-1"), kit.values("orders"));
        kit.assertFindings("");
        try (var reader = listener.reader(kit, false, "isolation.level=read_uncommitted")) {
            reader.pollUntilCount(2);
        }
        kit.assertFindings("'processed': ['o-1', 'o-2']", "aborted_record_processed");
    }

    @ParameterizedTest
    @EnumSource
    void unavailableTopicSparesOthersUntilItsRuleEnds(Listener listener) throws Exception {
        String rule =
                "/rules/" + kit.fault("'do': 'unavailable', 'topic': 'orders'").get("id");
        try (var writer = listener.writer(kit)) {
            Future<?> blocked = writer.start("orders", "o-1");
            kit.post(rule + "/wait", "{'hits': 2}");
            writer.send("others", "x");
            assertFalse(blocked.isDone());
            kit.call("DELETE", rule, "");
            blocked.get();
        }
        assertEquals(List.of("o-1"), kit.values("orders"));
        kit.assertFindings("");
    }

    @Test
    void ruleThatNeverHitFailsAndShowsTheActualRequests() throws Exception {
        String rule = kit.rule("'on': 'produce', 'do': 'lose_response', 'topic': 'odrers'");
        try (var writer = Listener.KAFKA.writer(kit)) {
            writer.send("orders", "o-1");
        }
        kit.call("DELETE", rule, "");
        assertContains(kit.assertFindings("", "rule_never_hit"), "odrers", "topic \"orders\"");
        assertEquals(
                1, kit.call("GET", "/rules", "").getAsJsonArray("never_hit").size());
    }

    @Test
    void deletedRecordsAreNotLost() throws Exception {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1', 'o-2']}");
        kit.post("/records", "{'topic': 'other', 'records': ['x']}");
        try (var admin = new BalsaAdmin(Map.of("bootstrap.servers", kit.addresses.grpc()))) {
            admin.deleteRecords(new TopicPartition("orders", 0), 1);
            admin.deleteTopic("other");
        }
        kit.post("/records", "{'topic': 'other', 'records': ['y']}");
        kit.assertFindings("'sent': ['o-1', 'o-2', 'y']");
    }

    @Test
    void expectationsAboutADeletedTopicAreNotChecked() {
        kit.post("/records", "{'topic': 'orders', 'records': ['o-1']}");
        try (var reader = Listener.KAFKA.reader(kit, false)) {
            reader.pollUntilCount(1);
            reader.commit().run();
            try (var admin = new BalsaAdmin(Map.of("bootstrap.servers", kit.addresses.grpc()))) {
                admin.deleteTopic("orders");
            }
            kit.assertFindings("'sent': ['o-1'], 'processed': ['o-1']");
        }
    }

    @Test
    void retryWithANewProducerIsADuplicate() throws Exception {
        kit.rule("'on': 'produce', 'do': 'lose_response'");
        try (var first = Listener.KAFKA.writer(kit, NO_IDEMPOTENCE, "retries=0", "client.id=producer-1")) {
            assertThrows(ExecutionException.class, () -> first.send("orders", "o-1"));
        }
        try (var second = Listener.KAFKA.writer(kit, NO_IDEMPOTENCE, "client.id=producer-2")) {
            second.send("orders", "o-1");
        }
        assertContains(kit.assertFindings("", "duplicated"), "client: producer-2");
    }

    /** kafkajs 2.2.4 does this after a failover. */
    @Test
    void reusedSequenceNumberIsBlamedOnTheClient() {
        String leader = kit.addresses.grpc()
                .split(",")[
                kit.call("GET", "/broker?topic=orders", "").get("broker").getAsInt() - 1];
        ManagedChannel channel = GrpcChannels.builder(leader).build();
        try {
            var stub = ProduceServiceGrpc.newBlockingStub(channel);
            long id =
                    stub.initProducer(InitProducerRequest.getDefaultInstance()).getProducerId();
            for (String value : List.of("o-1", "o-2")) {
                ProduceRequest.Builder request = ProduceRequest.newBuilder();
                request.addWritesBuilder()
                        .setTarget(Topics.target("orders", 0))
                        .setProducer(ProducerSequence.newBuilder().setProducerId(id))
                        .getRecordsBuilder()
                        .addRecordsBuilder()
                        .setValue(ByteString.copyFromUtf8(value));
                var _ = stub.produce(request.build());
            }
        } finally {
            channel.shutdownNow();
        }
        assertContains(kit.assertFindings("", "lost"), "o-2", "same sequence number");
    }

    @Test
    void openTransactionDoesNotHideThePlainRecordsAfterIt() throws Exception {
        try (var writer = Listener.KAFKA.writer(kit, "transactional.id=t")) {
            writer.transaction("init");
            writer.transaction("begin");
            writer.send("orders", "open");
            kit.post("/records", "{'topic': 'orders', 'records': ['plain']}");
            kit.assertFindings("'sent': ['plain']");
            kit.assertFindings("'sent': ['open']", "send_error_ignored");
        }
    }

    @Test
    void repeatedTransactionDoesNotHideThatItsAbortedRecordWasProcessed() throws Exception {
        try (var writer = Listener.KAFKA.writer(kit, "transactional.id=t")) {
            writer.transaction("init");
            for (String end : List.of("abort", "commit")) {
                writer.transaction("begin");
                writer.send("orders", "o-1");
                writer.transaction(end);
            }
        }
        try (var reader = Listener.KAFKA.reader(kit, false, "isolation.level=read_uncommitted")) {
            reader.pollUntilCount(2);
        }
        kit.assertFindings("'processed': ['o-1']");
        kit.assertFindings("'processed': ['o-1', 'o-1']", "aborted_record_processed");
    }

    @Test
    void timelineCitesTheEvidenceAndEscapesIt() throws Exception {
        kit.rule("'on': 'produce', 'do': 'lose_response'");
        try (var writer = Listener.KAFKA.writer(kit, NO_IDEMPOTENCE)) {
            writer.send("orders", "<b>o-1");
        }
        String page = kit.send("GET", "/timeline", "").body();
        assertContains(page, "FAILED", "&lt;b&gt;o-1", "href=\"#e0\"", "id=\"e0\"", "the client got no response");
        assertFalse(page.contains("<b>o-1"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            400 | /rules   | {'on': 'produce', 'do': 'lose_responze'}               | lose_responze
            400 | /rules   | {'do': 'hold'}                                         | "on" is missing
            400 | /rules   | {'on': 'produce', 'do': 'hold', 'topik': 'a'}          | topik
            400 | /rules   | {'on': 'fetch', 'do': 'hold', 'group': 'g'}            | no "group"
            400 | /rules   | {'on': 'produce', 'do': 'error', 'error': 'NONE'}      | NONE
            400 | /rules   | {'on': 'produce', 'do': 'delay'}                       | "ms" is missing
            400 | /rules   | {'on': 'produce', 'do': 'hold', 'times': 0}            | always
            400 | /rules   | {'on': 'produce', 'do': 'hold', 'skip': 1e99}          | skip
            400 | /rules   | {'on': 'produce', 'do': 'hold', 'topic': ['a']}        | topic
            400 | /rules   | {on: produce                                           | not a JSON object
            404 | /rules/999/wait | {}                                              | no rule 999
            404 | /rule    | {}                                                     | POST /rules
            400 | /faults  | {'do': 'kill'}                                         | one target
            404 | /faults  | {'do': 'kill', 'broker': 4}                            | no broker 4
            404 | /faults  | {'do': 'kill', 'topic': 'odrers'}                      | "odrers"; there are ["orders"]
            404 | /faults  | {'do': 'move_leader', 'topic': 'orders', 'partition': 1} | no partition 1
            404 | /faults  | {'do': 'rebalance', 'group': 'g', 'timeout_ms': 0}     | no group "g"
            404 | /faults  | {'do': 'abort_transaction', 'transactional_id': 'x', 'timeout_ms': 0} | "x"
            409 | /faults  | {'do': 'start', 'broker': 1}                           | is running
            409 | /topics  | {'name': 'orders'}                                     | orders
            504 | /drain   | {'group': 'g', 'timeout_ms': 0}                        | no group "g"
            400 | /verdict | {'processed': ['a']}                                   | there is none
            400 | /verdict | {'id': 'order.id'}                                     | JSON pointer
            400 | /verdict | {'allow': ['rule_never_hit']}                          | cannot be allowed
            404 | /verdict | {'group': 'g'}                                         | no group "g"
            """)
    void badRequestGetsAnErrorThatNamesIt(int status, String path, String body, String named) {
        HttpResponse<String> response = kit.send("POST", path, body);
        assertEquals(status, response.statusCode(), response.body());
        assertContains(
                JsonParser.parseString(response.body())
                        .getAsJsonObject()
                        .get("error")
                        .getAsString(),
                named);
    }

    @Test
    void webPagesAreRejected() {
        assertEquals(
                403,
                kit.send("POST", "/reset", "", "Origin", "http://example.com").statusCode());
    }
}
