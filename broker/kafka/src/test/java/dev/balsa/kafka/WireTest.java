package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import dev.balsa.kafka.protocol.ApiHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.internals.LogContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Framing, versions and hostile input. Set {@code fuzz.seed} and {@code fuzz.rounds} for other or longer runs. */
@Tag("full")
@Timeout(600)
class WireTest {
    private static final long SEED = Long.getLong("fuzz.seed", 1);
    private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 15);
    private static final Queue<String> ERRORS = new ConcurrentLinkedQueue<>();
    private static final AppenderBase<ILoggingEvent> ERROR_COLLECTOR = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            if (event.getLevel().isGreaterOrEqual(Level.ERROR)) {
                ERRORS.add(event.getFormattedMessage() + " "
                        + ThrowableProxyUtil.asString(event.getThrowableProxy())
                                .lines()
                                .limit(4)
                                .toList());
            }
        }
    };

    private static KafkaTestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 1, Map.of());
        ERROR_COLLECTOR.start();
        brokerLog().addAppender(ERROR_COLLECTOR);
    }

    @AfterAll
    static void stop() {
        brokerLog().detachAppender(ERROR_COLLECTOR);
        cluster.close();
    }

    private static ch.qos.logback.classic.Logger brokerLog() {
        return (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("dev.balsa");
    }

    /** The broker logs an error for each exception of a handler, and for each response that it cannot encode. */
    @AfterEach
    void noInternalErrors() {
        Set<String> distinct = new TreeSet<>(ERRORS);
        ERRORS.clear();
        assertEquals(Set.of(), distinct, "seed " + SEED);
    }

    private static RawClient connect() throws IOException {
        return new RawClient(cluster.kafkaPort(1));
    }

    private static void assertServes(RawClient client) throws IOException {
        assertEquals(
                1,
                client.call(new MetadataRequestData(), 12, MetadataResponseData.class)
                        .brokers()
                        .size());
    }

    private static ProduceRequestData produce(String topic, int acks, byte[] value) {
        var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setRecords(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(value))))));
        return request;
    }

    @Test
    void servesEveryVersionDownToKafkasMinimum() {
        Apis.table()
                .all()
                .forEach(api ->
                        assertEquals(api.key().messageType.lowestSupportedVersion(), api.minVersion(), api.key().name));
    }

    @Test
    void survivesRandomRequestsOfEveryVersion() throws Exception {
        System.out.println("fuzz.seed=" + SEED);
        Random random = new Random(SEED);
        try (Admin admin = cluster.admin(Map.of());
                RawClient bystander = connect()) {
            for (ApiHandler<?> api : Apis.table().all()) {
                String topic = "fuzz-" + api.key().id;
                Uuid topicId = admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1)))
                        .topicId(topic)
                        .get();
                var requests = new RandomRequests(random, topic, topicId);
                for (short version = (short) api.minVersion(); version <= api.maxVersion(); version++) {
                    int responses = 0;
                    for (int round = 0; round < ROUNDS; round++) {
                        responses += exchange(requests, api.key(), version) ? 1 : 0;
                    }
                    assertTrue(responses > 0, api.key() + " " + version + " never got a response");
                }
                assertServes(bystander);
            }
        }
    }

    /** Sends a well-formed request and a mutated one, and returns whether the first got a response. */
    private static boolean exchange(RandomRequests requests, ApiKeys key, short version) throws IOException {
        byte[] frame = requests.frame(key, version);
        byte[] response;
        try (RawClient client = connect()) {
            client.send(frame);
            response = client.receiveOrClosed();
        }
        if (response != null) {
            ByteBuffer bytes = ByteBuffer.wrap(response);
            assertEquals(
                    7,
                    ResponseHeader.parse(bytes, key.responseHeaderVersion(version))
                            .correlationId());
            key.messageType.newResponse().read(new ByteBufferAccessor(bytes), version);
            assertEquals(0, bytes.remaining());
        }
        try (RawClient client = connect()) {
            client.send(requests.mutate(frame));
            client.shutdownOutput();
            client.receiveOrClosed();
        }
        return response != null;
    }

    @Test
    void aBadFrameClosesOnlyItsConnection() throws Exception {
        byte[] missingTopic = RawClient.frame(new MetadataRequestData(), 1);
        ByteBuffer.wrap(missingTopic).putInt(missingTopic.length - Integer.BYTES, 1);
        var manyTopics = new MetadataRequestData()
                .setTopics(Collections.nCopies(20_001, new MetadataRequestTopic().setName("")));
        byte[] removedVersion = RawClient.frame(produce("none", 1, new byte[1]), 3);
        removedVersion[7] = 2;
        List<byte[]> frames = List.of(
                new byte[] {-1, -1, -1, -1},
                new byte[] {0, 0, 0, 0},
                new byte[] {16, 0, 0, 1},
                "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII),
                new byte[] {0, 0, 0, 10, 0x7f, 0, 0, 0, 0, 0, 0, 7, -1, -1},
                missingTopic,
                RawClient.frame(manyTopics, 1),
                removedVersion);
        try (RawClient bystander = connect()) {
            for (byte[] frame : frames) {
                try (RawClient client = connect()) {
                    client.send(frame);
                    assertNull(client.receiveOrClosed());
                }
                assertServes(bystander);
            }
        }
    }

    @Test
    void unfinishedFramesDoNotStarveOtherClients() throws Exception {
        cluster.createTopic("starved", 1);
        List<RawClient> hoarders = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                hoarders.add(connect());
                hoarders.getLast().send(ByteBuffer.allocate(5).putInt(1 << 20).array());
            }
            try (RawClient client = connect()) {
                ProduceResponseData response =
                        client.call(produce("starved", -1, new byte[100]), 9, ProduceResponseData.class);
                assertEquals(
                        0,
                        response.responses()
                                .iterator()
                                .next()
                                .partitionResponses()
                                .getFirst()
                                .errorCode());
            }
            assertNull(hoarders.getFirst().receiveOrClosed());
        } finally {
            for (RawClient hoarder : hoarders) {
                hoarder.close();
            }
        }
    }

    @Test
    void aNewerClientLearnsTheVersionsFromTheError() throws Exception {
        byte[] frame = RawClient.frame(new ApiVersionsRequestData(), 3);
        frame[7] = 99;
        try (RawClient client = connect()) {
            client.send(frame);
            var response = (ApiVersionsResponseData) client.receive(ApiKeys.API_VERSIONS, 0);
            assertEquals(Errors.UNSUPPORTED_VERSION.code(), response.errorCode());
            assertEquals(5, response.apiKeys().find(ApiKeys.API_VERSIONS.id).maxVersion());
            assertServes(client);
        }
    }

    /** Kafka's own session handler builds the requests, and checks the responses. */
    @Test
    void fetchSessionReturnsOnlyNewRecordsAndSurvivesItsLoss() throws Exception {
        cluster.createTopic("session", 3);
        var session = new FetchSessionHandler(new LogContext(), 1);
        try (RawClient client = connect()) {
            assertEquals(Set.of(0, 1, 2), fetch(client, session, 0));
            assertEquals(Set.of(), fetch(client, session, 0));
            client.call(produce("session", -1, new byte[1]), 9, ProduceResponseData.class);
            assertEquals(Set.of(0), fetch(client, session, 0));
            assertEquals(Set.of(0), fetch(client, session, 0));
            assertEquals(Set.of(), fetch(client, session, 1));

            client.call(new FetchRequestData().setSessionId(session.sessionId()), 12, FetchResponseData.class);
            assertNull(fetch(client, session, 1));
            assertEquals(Set.of(0, 1, 2), fetch(client, session, 1));
        }
    }

    /** Returns the partitions of the response, or null if the session handler rejects it. */
    private static Set<Integer> fetch(RawClient client, FetchSessionHandler session, long offset) throws IOException {
        short version = 12;
        var next = session.newBuilder();
        for (int partition = 0; partition < 3; partition++) {
            next.add(
                    new TopicPartition("session", partition),
                    new FetchRequest.PartitionData(
                            Uuid.ZERO_UUID, partition == 0 ? offset : 0, -1, 1_000, Optional.empty()));
        }
        var changes = next.build();
        var request = FetchRequest.Builder.forConsumer(version, 0, 1, changes.toSend())
                .metadata(changes.metadata())
                .build(version);
        var response = FetchResponse.of(client.call(request.data(), version, FetchResponseData.class));
        return session.handleResponse(response, version)
                ? response.responseData(Map.of(), version).keySet().stream()
                        .map(TopicPartition::partition)
                        .collect(Collectors.toSet())
                : null;
    }

    @Test
    void respondsInOrderAndIgnoresTrailingBytes() throws Exception {
        cluster.createTopic("waiting", 1);
        var fetch = new FetchRequestData()
                .setMaxWaitMs(200)
                .setMinBytes(1)
                .setTopics(List.of(new FetchTopic().setTopic("waiting").setPartitions(List.of(new FetchPartition()))));
        byte[] metadata = RawClient.frame(new MetadataRequestData(), 13);
        byte[] padded = Arrays.copyOf(metadata, metadata.length + 3);
        ByteBuffer.wrap(padded).putInt(padded.length - Integer.BYTES);
        try (RawClient client = connect()) {
            client.send(RawClient.frame(fetch, 4));
            for (byte each : padded) {
                client.send(new byte[] {each});
            }
            assertEquals(
                    "waiting",
                    ((FetchResponseData) client.receive(ApiKeys.FETCH, 4))
                            .responses()
                            .getFirst()
                            .topic());
            assertEquals(
                    1,
                    ((MetadataResponseData) client.receive(ApiKeys.METADATA, 13))
                            .brokers()
                            .size());
        }
    }

    @Test
    void writesWithoutAcknowledgementOutliveTheirConnection() throws Exception {
        cluster.createTopic("hasty", 1);
        byte[] frame = RawClient.frame(produce("hasty", 0, new byte[1]), 9);
        ByteBuffer all = ByteBuffer.allocate(500 * frame.length);
        while (all.hasRemaining()) {
            all.put(frame);
        }
        try (RawClient client = connect()) {
            client.send(all.array());
        }
        assertEquals(
                500, cluster.read(new TopicPartition("hasty", 0), 500, Map.of()).size());
        try (RawClient client = connect()) {
            client.send(RawClient.frame(produce("absent", 0, new byte[1]), 9));
            assertNull(client.receiveOrClosed());
        }
    }
}
