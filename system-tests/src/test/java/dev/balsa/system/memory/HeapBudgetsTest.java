package dev.balsa.system.memory;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.PortBlock;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import dev.balsa.proto.v1.BrokerLimit;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Fills all heap budgets of a broker process at once, and then sends the largest request of every method concurrently.
 * The broker exits if it runs out of memory.
 */
@Tag("full")
class HeapBudgetsTest {
    /** The requests themselves fill these, which shows in their rejections. */
    private static final Set<Limit> FILLED_BY_REQUESTS =
            EnumSet.of(Limit.PRODUCE_MEMORY, Limit.FETCH_MEMORY, Limit.REQUEST_MEMORY, Limit.LISTING_MEMORY);

    /** They limit the disk, or count what another limit bounds in bytes. */
    private static final Set<Limit> NOT_HEAP = EnumSet.of(
            Limit.DISK,
            Limit.PRODUCERS,
            Limit.TRANSACTIONAL_IDS,
            Limit.STORED_GROUPS,
            Limit.PARTITIONS,
            Limit.ACLS,
            Limit.USERS,
            Limit.QUOTAS,
            Limit.GROUP_OPTIONS,
            Limit.QUEUES,
            Limit.QUEUE_PARTITIONS,
            Limit.HTTP_CALLS,
            Limit.SUBSCRIPTIONS,
            Limit.LOGINS,
            Limit.HEAP);

    /**
     * Once the others have borrowed the total, each of these has 1 MiB left. Filling that would take 200,000 aborted
     * transactions, 10,000 uploaded segments, or a state store that stalls.
     */
    private static final Set<Limit> LEFT_AT_GUARANTEE =
            EnumSet.of(Limit.ABORTED_TRANSACTIONS, Limit.REMOTE_SEGMENTS, Limit.PRODUCER_MEMORY);

    /** The rows that a limit above stands for. */
    private static final Set<HeapUse> ROWS_WITH_LIMIT = EnumSet.of(
            HeapUse.REPLICAS,
            HeapUse.METADATA,
            HeapUse.GROUPS,
            HeapUse.TRANSACTIONS,
            HeapUse.PRODUCERS,
            HeapUse.ABORTED_TRANSACTIONS,
            HeapUse.REMOTE_SEGMENTS,
            HeapUse.QUEUE_STATE,
            HeapUse.SHARE_SESSIONS,
            HeapUse.CONNECTIONS,
            HeapUse.HTTP,
            HeapUse.FETCH_SESSIONS,
            HeapUse.PRODUCE,
            HeapUse.FETCH,
            HeapUse.REQUESTS,
            HeapUse.LARGE_MESSAGES,
            HeapUse.LISTINGS);

    /** The idle groups, the largest batches and the receives load these. The last two stay at their guarantee. */
    private static final Set<HeapUse> OTHER_ROWS = EnumSet.of(
            HeapUse.STATE_CACHE,
            HeapUse.ENTRY_CACHE,
            HeapUse.UNCOMMITTED,
            HeapUse.LOG,
            HeapUse.QUEUE_RECORDS,
            HeapUse.QUEUE_LARGE_RECORDS,
            HeapUse.REMOTE_CACHE,
            HeapUse.CLEANER);

    @TempDir
    Path home;

    private final long startNanos = System.nanoTime();

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void brokerWithFullBudgetsSurvivesTheLargestRequests() throws Exception {
        List<LargestRequests.Request> requests = LargestRequests.all();
        assertEquals(
                TextCalls.METHODS.keySet(),
                requests.stream().map(LargestRequests.Request::method).collect(Collectors.toSet()));
        try (PortBlock ports = PortBlock.reserve();
                WatchedBroker broker = WatchedBroker.start(
                        home,
                        List.of("-Xmx256m"),
                        List.of(
                                "kafka.listener=127.0.0.1:" + ports.first(),
                                "http.listener=127.0.0.1:" + (ports.first() + 1),
                                "state.max.bytes=8GiB"))) {
            broker.createTopic("first", 1);
            assertEquals(
                    RequestFuzzTest.servicesOf(broker),
                    TextCalls.METHODS.values().stream()
                            .map(method -> method.getServiceName())
                            .collect(Collectors.toSet()));
            try {
                run(broker, requests, ports.first(), ports.first() + 1);
            } finally {
                // The cause of any other failure.
                assertEquals(List.of(), RequestFuzzTest.problems(broker));
            }
        }
    }

    private void run(WatchedBroker broker, List<LargestRequests.Request> requests, int kafkaPort, int httpPort)
            throws Exception {
        try (TextCalls admin = new TextCalls(broker.bootstrap());
                BudgetFillers fillers = new BudgetFillers(admin, kafkaPort, httpPort)) {
            assertCoverage(fillers);
            fillers.prepare();
            try (RequestStorm storm = new RequestStorm(
                    requests, kafkaFrames(kafkaPort, fillers.wideTopicId()), broker.bootstrap(), kafkaPort, httpPort)) {
                report("prepared", broker, fillers);
                await("all budgets are full")
                        .pollDelay(Duration.ZERO)
                        .pollInterval(Duration.ofMillis(1))
                        .pollInSameThread()
                        .atMost(Duration.ofMinutes(2))
                        .until(fillers::step, String::isEmpty);
                BrokerLimit heap = fillers.read().get(Limit.HEAP.id());
                assertTrue(heap != null && heap.getUsed() > 0.8 * (double) heap.getMax(), () -> "the total is " + heap);
                report("filled", broker, fillers);

                storm.sendMixed(500);
                report("all at once " + storm.outcomes() + storm.violations(), broker, fillers);
                fillers.disconnect();
                storm.sendMixed(12);
                report("mixed " + storm.outcomes(), broker, fillers);
                storm.sendCopies(24);
                report("copies " + storm.outcomes() + storm.violations(), broker, fillers);
                Map<String, BrokerLimit> limits = fillers.read();
                assertEquals(
                        List.of(),
                        FILLED_BY_REQUESTS.stream()
                                .filter(limit -> limits.getOrDefault(limit.id(), BrokerLimit.getDefaultInstance())
                                                .getRejections()
                                        == 0)
                                .toList(),
                        "never full");

                fillers.release();
                storm.sendUntilServed();
                assertEquals(Set.of(), storm.violations());
            }
            assertRecovery(admin, fillers);
            report("recovered", broker, fillers);
            assertTrue(broker.isAlive());
        }
    }

    private static void assertCoverage(BudgetFillers fillers) {
        Set<Limit> limits = EnumSet.allOf(Limit.class);
        List.of(fillers.limits(), FILLED_BY_REQUESTS, NOT_HEAP, LEFT_AT_GUARANTEE)
                .forEach(limits::removeAll);
        assertEquals(Set.of(), limits, "limits that this test does not fill");
        Set<HeapUse> rows = EnumSet.allOf(HeapUse.class);
        List.of(ROWS_WITH_LIMIT, OTHER_ROWS).forEach(rows::removeAll);
        assertEquals(Set.of(), rows, "rows of the heap table that this test does not fill");
    }

    static List<byte[]> kafkaFrames(int port, Uuid wideTopicId) throws IOException {
        List<byte[]> frames = new ArrayList<>();
        try (KafkaSocket socket = new KafkaSocket(port)) {
            var served = (ApiVersionsResponseData)
                    socket.call(new ApiVersionsRequestData(), 0).data();
            served.apiKeys()
                    .forEach(api -> frames.addAll(
                            LargestKafkaRequests.of(ApiKeys.forId(api.apiKey()), api.maxVersion(), wideTopicId)));
        }
        return frames;
    }

    private static void assertRecovery(TextCalls admin, BudgetFillers fillers) {
        await("requests have released their memory, and new state is accepted")
                .atMost(Duration.ofMinutes(1))
                .ignoreException(StatusRuntimeException.class)
                .untilAsserted(() -> {
                    Map<String, BrokerLimit> limits = fillers.read();
                    FILLED_BY_REQUESTS.forEach(limit -> {
                        BrokerLimit usage = limits.get(limit.id());
                        // The health check that reads the limits counts as a listing.
                        assertTrue(
                                usage != null && usage.getUsed() < (limit == Limit.LISTING_MEMORY ? 8 << 20 : 1 << 20),
                                () -> String.valueOf(usage));
                    });
                    admin.call("GroupService/GroupHeartbeat", BudgetFillers.join("active-0"));
                });
        admin.call("TopicService/CreateTopic", "name:'last' partitions:100");
        String written = admin.call("ProduceService/Produce", BudgetFillers.write("large", BudgetFillers.BATCH_BYTES))
                .toString();
        assertTrue(!written.contains("error"), written);
    }

    private void report(String phase, WatchedBroker broker, BudgetFillers fillers) throws IOException {
        System.out.printf(
                "%d s, %s: live heap %d MiB; %s%n",
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos),
                phase,
                broker.liveHeapBytes() >> 20,
                fillers.read().values().stream()
                        .filter(limit -> limit.getUsed() > 0)
                        .map(limit -> limit.getName() + " " + limit.getUsed() + "/" + limit.getMax())
                        .sorted()
                        .toList());
    }
}
