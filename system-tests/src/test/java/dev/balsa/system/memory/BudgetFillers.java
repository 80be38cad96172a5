package dev.balsa.system.memory;

import static dev.balsa.system.memory.TextCalls.each;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import dev.balsa.broker.limit.Limit;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.BrokerLimit;
import dev.balsa.proto.v1.GetClusterResponse;
import io.grpc.StatusRuntimeException;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;

/** Makes the state of one broker grow, with valid requests, until each of its heap limits is reached. */
final class BudgetFillers implements AutoCloseable {
    static final int WIDE_PARTITIONS = 2_000;
    /** Just below what a heap of 256 MiB allows. */
    static final int BATCH_BYTES = (16 << 20) - (8 << 10);

    private static final int IDLE_GROUPS = 32;
    private static final String SUBSCRIPTION = each(3_500, i -> "topics:'" + "t".repeat(240) + i + "'");
    private static final List<Integer> ALL_PARTITIONS =
            IntStream.range(0, WIDE_PARTITIONS).boxed().toList();

    /** Adds a little, unless the broker rejects that. */
    private interface Filler {
        void add(int number) throws IOException;
    }

    private final TextCalls grpc;
    private final KafkaSocket kafka;
    private final int kafkaPort;
    private final int httpPort;
    private final List<Closeable> sockets = new ArrayList<>();
    /** The first borrow what is free, and the last are left with their guarantees. */
    private final Map<Limit, Filler> fillers = new LinkedHashMap<>();

    private final Map<Limit, Integer> steps = new LinkedHashMap<>();
    private Uuid wideTopicId = Uuid.ZERO_UUID;
    private String lastRejection = "";

    BudgetFillers(TextCalls grpc, int kafkaPort, int httpPort) throws IOException {
        this.grpc = grpc;
        this.kafka = new KafkaSocket(kafkaPort);
        this.kafkaPort = kafkaPort;
        this.httpPort = httpPort;
        fillers.put(Limit.QUEUE_MEMORY, this::addQueue);
        fillers.put(Limit.SHARE_SESSIONS, this::addShareSession);
        fillers.put(Limit.GROUP_MEMORY, n -> grpc.call("GroupService/GroupHeartbeat", join("active-" + n)));
        fillers.put(
                Limit.METADATA_MEMORY,
                n -> grpc.call(
                        "SecurityService/CreateAcls",
                        each(200, i -> "acls" + LargestRequests.acl("u".repeat(200), n * 200 + i))));
        fillers.put(Limit.CONNECTIONS, _ -> addConnections());
        fillers.put(Limit.TRANSACTION_MEMORY, this::addTransaction);
        fillers.put(
                Limit.REPLICAS, n -> grpc.call("TopicService/CreateTopic", "name:'filler-" + n + "' partitions:50"));
        fillers.put(
                Limit.FETCH_SESSIONS,
                _ -> grpc.call(
                        "FetchService/Fetch",
                        "no_forward:true session{}"
                                + each(100, i -> "partitions{target{topic:'wide' partition:" + (100 + i) + "}}")));
        // Last, since they wait for only half a minute.
        fillers.put(Limit.HTTP_WAITING_CALLS, _ -> addWaitingCalls());
    }

    static String write(String topic, int valueBytes) {
        return "writes{target{topic:'" + topic + "'} records{records{value:'" + "v".repeat(valueBytes) + "'}}}";
    }

    static String join(String group) {
        return "group:'" + group + "' member_id:'m' session_timeout_ms:1800000 subscription{" + SUBSCRIPTION + "}";
    }

    List<Limit> limits() {
        return List.copyOf(fillers.keySet());
    }

    Uuid wideTopicId() {
        return wideTopicId;
    }

    /** Creates the topics, records and idle groups that requests name. */
    void prepare() throws IOException {
        for (String topic : List.of("large", "compressed", "jobs", "quiet", "wide")) {
            grpc.call(
                    "TopicService/CreateTopic",
                    "name:'" + topic + "' partitions:" + (topic.equals("wide") ? WIDE_PARTITIONS : 1)
                            + " configs{key:'max.message.bytes' value:'67108864'}");
            untilAccepted(
                    "QueueService/CreateQueue", "group:'workers' start:QUEUE_START_EARLIEST topic:'" + topic + "'");
        }
        grpc.call("ProduceService/Produce", write("large", BATCH_BYTES));
        grpc.call(
                "ProduceService/Produce",
                "writes{target{topic:'compressed'} encoded_batch:'" + compressedBatch() + "'}");
        grpc.call(
                "ProduceService/Produce",
                "writes{target{topic:'jobs'} records{" + each(10_000, i -> "records{key:'" + i + "' value:'v'}")
                        + "}}");
        String offsets = each(
                WIDE_PARTITIONS,
                i -> "offsets{target{topic:'wide' partition:" + i + "} metadata:'" + "m".repeat(400) + "'}");
        for (int group = 0; group < IDLE_GROUPS; group++) {
            untilAccepted("OffsetService/CommitOffsets", "group:'idle-" + group + "'" + offsets);
        }
        untilAccepted("TransactionService/InitTransactions", "transactional_id:'open-0'");
        var metadata = (MetadataResponseData)
                kafka.call(new MetadataRequestData().setTopics(null), 12).data();
        wideTopicId = metadata.topics().find("wide").topicId();
    }

    /** A few kilobytes that expand to 60 MiB. */
    private static String compressedBatch() throws IOException {
        RecordBatchBuilder builder = new RecordBatchBuilder(1 << 20);
        for (int i = 0; i < 60; i++) {
            builder.append(System.currentTimeMillis(), null, ByteBuffer.allocate(1 << 20), List.of());
        }
        builder.compress(
                Compressors.of(CompressionType.ZSTD, CompressionLevels.DEFAULT).orElseThrow());
        return TextFormat.escapeBytes(ByteString.copyFrom(builder.build(ProducerStamp.NONE)));
    }

    private void untilAccepted(String method, String text) {
        await(method)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .atMost(Duration.ofMinutes(1))
                .ignoreException(StatusRuntimeException.class)
                .untilAsserted(() -> grpc.call(method, text));
    }

    Map<String, BrokerLimit> read() {
        var cluster = (GetClusterResponse) grpc.call("ClusterService/GetCluster", "");
        return cluster.getBrokers(0).getLimitsList().stream()
                .collect(Collectors.toMap(BrokerLimit::getName, limit -> limit));
    }

    /** Adds to the first limit that is not nearly reached. Returns a description of it, or "" if there is none. */
    String step() throws IOException {
        Map<String, BrokerLimit> usage = read();
        for (Map.Entry<Limit, Filler> filler : fillers.entrySet()) {
            BrokerLimit limit = usage.getOrDefault(filler.getKey().id(), BrokerLimit.getDefaultInstance());
            if (limit.getMax() == 0 || limit.getUsed() < 0.8 * (double) limit.getMax()) {
                // Reading the limits takes longer than adding. That of groups shows only the fullest coordinator.
                for (int i = 0; i < (filler.getKey() == Limit.GROUP_MEMORY ? 80 : 4); i++) {
                    try {
                        filler.getValue().add(steps.merge(filler.getKey(), 1, Integer::sum) - 1);
                    } catch (StatusRuntimeException e) {
                        lastRejection = String.valueOf(e.getMessage());
                    }
                }
                return filler.getKey().id() + " is at " + limit.getUsed() + " of " + limit.getMax()
                        + "; last rejection: " + lastRejection;
            }
        }
        return "";
    }

    private void addQueue(int number) {
        String group = "queue-" + number;
        grpc.call(
                "ConfigService/AlterConfigs",
                "type:CONFIG_RESOURCE_TYPE_GROUP name:'" + group
                        + "' changes{name:'share.order' operation:OPERATION_SET value:'key'} changes{name:'share.record.lock.duration.ms' operation:OPERATION_SET value:'600000'}");
        grpc.call(
                "QueueService/Receive",
                "group:'" + group + "' topic:'jobs' start:QUEUE_START_EARLIEST max_records:10000 wait_ms:500");
    }

    private void addShareSession(int number) throws IOException {
        var topic = new ShareFetchRequestData.FetchTopic().setTopicId(wideTopicId);
        ALL_PARTITIONS.forEach(partition ->
                topic.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition)));
        var request = new ShareFetchRequestData().setGroupId("workers").setMemberId(new Uuid(1, number).toString());
        request.topics().add(topic);
        lastRejection = kafka.call(request, 1).errorCounts().toString();
    }

    private void addTransaction(int number) throws IOException {
        String id = "open-" + number;
        var producer = (InitProducerIdResponseData) kafka.call(
                        new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(900_000), 4)
                .data();
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producer.producerId())
                .setV3AndBelowProducerEpoch(producer.producerEpoch());
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                        .setName("wide")
                        .setPartitions(ALL_PARTITIONS));
        lastRejection = kafka.call(request, 3).errorCounts().toString();
    }

    private void addConnections() throws IOException {
        for (int i = 0; i < 20; i++) {
            sockets.add(new Socket("127.0.0.1", kafkaPort));
        }
    }

    private void addWaitingCalls() throws IOException {
        String body = "{\"partitions\":[{\"target\":{\"topic\":\"quiet\"}}],\"maxWaitMs\":30000}";
        for (int i = 0; i < 10; i++) {
            Socket socket = new Socket("127.0.0.1", httpPort);
            sockets.add(socket);
            socket.getOutputStream()
                    .write(
                            ("POST /balsa.v1.FetchService/Fetch HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: "
                                            + body.length() + "\r\n\r\n" + body)
                                    .getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Ends the idle connections and the waiting calls. */
    void disconnect() throws IOException {
        for (Closeable socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    /** Removes the largest part of the state, with commands that have to work while the heap is full. */
    void release() {
        for (int number = 0; number < steps.getOrDefault(Limit.GROUP_MEMORY, 0); number++) {
            String group = "group:'active-" + number + "'";
            await().pollDelay(Duration.ZERO)
                    .pollInSameThread()
                    .until(() -> !grpc.start(
                                    "GroupService/LeaveGroup",
                                    TextCalls.parse("GroupService/LeaveGroup", group + " member_id:'m' member_epoch:1")
                                            .toByteArray())
                            .join()
                            .reason()
                            .equals("THROTTLED"));
        }
        for (int number = 0; number < 2; number++) {
            int first = number * 1_000;
            untilAccepted(
                    "SecurityService/DeleteAcls",
                    each(1_000, i -> "filters" + LargestRequests.acl("u".repeat(200), first + i)));
        }
    }

    @Override
    public void close() throws IOException {
        disconnect();
        kafka.close();
    }
}
