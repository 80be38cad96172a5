package dev.balsa.kafka;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Both versions of the transaction protocol: Kafka's Java producer speaks version 2, and raw requests version 1. */
@Tag("full")
@Timeout(240)
class TransactionTest {
    private static final Map<String, String> COMMITTED = Map.of("isolation.level", "read_committed");

    private static KafkaTestCluster cluster;
    private static Admin admin;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 1, Map.of());
        admin = cluster.admin(Map.of());
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    private static TopicPartition topic(String name) throws Exception {
        cluster.createTopic(name, 1);
        return new TopicPartition(name, 0);
    }

    private static List<String> values(List<ConsumerRecord<String, String>> records) {
        return records.stream().map(ConsumerRecord::value).toList();
    }

    @Test
    void aCommittedReaderPassesAnAbortedTail() throws Exception {
        TopicPartition partition = topic("transactions");
        try (var producer = cluster.producer(Map.of("transactional.id", "tail"))) {
            producer.initTransactions();
            for (String value : List.of("committed", "aborted", "committed", "aborted")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("transactions", value)).get();
                if (value.equals("committed")) {
                    producer.commitTransaction();
                } else {
                    producer.abortTransaction();
                }
            }
        }
        assertEquals(List.of("committed", "committed"), values(cluster.read(partition, 4, COMMITTED)));
        assertEquals(4, cluster.read(partition, 4, Map.of()).size());
    }

    @Test
    void anOperatorFindsAnOpenTransactionByItsPartitionAndAbortsAllOfIt() throws Exception {
        TopicPartition partition = topic("pooled");
        TopicPartition other = topic("pooled-too");
        try (var producer = cluster.producer(Map.of("transactional.id", "pool-1", "transaction.timeout.ms", 600_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(partition.topic(), "open")).get();
            producer.send(new ProducerRecord<>(other.topic(), "open")).get();
            ProducerState open = onlyProducer(partition);
            assertEquals(OptionalLong.of(0), open.currentTransactionStartOffset());

            var filter = new ListTransactionsOptions().filterProducerIds(List.of(open.producerId()));
            eventually(() -> assertEquals(List.of("pool-1"), listed(filter.filterOnDuration(0))));
            assertEquals(List.of(), listed(filter.filterOnDuration(600_000)));
            assertEquals(List.of("pool-1"), listed(matching("pool-\\d")));
            assertEquals(List.of(), listed(matching("pool")));
            assertEquals(Errors.INVALID_REGULAR_EXPRESSION, error(() -> listed(matching("("))));

            assertEquals(
                    Errors.INVALID_PRODUCER_EPOCH,
                    error(() -> abort(partition, open.producerId(), open.producerEpoch() + 1)));
            abort(partition, open.producerId(), open.producerEpoch());
            assertEquals(OptionalLong.empty(), onlyProducer(partition).currentTransactionStartOffset());
            assertThrows(KafkaException.class, producer::commitTransaction);
        }
        assertEquals(List.of(), cluster.read(other, 1, COMMITTED));
    }

    /** Flink's pooled ids start with this filter, which has one element per producer and partition. */
    @Test
    void aListingFiltersByMoreProducersThanAClusterHasPartitions() throws Exception {
        try (var producer = cluster.producer(Map.of("transactional.id", "crowded"))) {
            producer.initTransactions();
            var described = admin.describeTransactions(List.of("crowded")).description("crowded");
            long id = described.get().producerId();
            List<Long> producerIds = LongStream.range(id, id + 60_000).boxed().toList();
            var filter = new ListTransactionsOptions().filterProducerIds(producerIds);
            assertTrue(listed(filter).contains("crowded"));
        }
    }

    /** Together, the requests name more ids than the broker's pool can queue tasks. */
    @Test
    void descriptionsOfManyIdsDoNotOverloadTheBroker() throws Exception {
        var request = new DescribeTransactionsRequestData()
                .setTransactionalIds(
                        IntStream.range(0, 20_000).mapToObj(i -> "absent-" + i).toList());
        Callable<Set<Errors>> describe = () -> {
            try (var client = new RawClient(cluster.kafkaPort(1))) {
                return client.call(request, 0, DescribeTransactionsResponseData.class).transactionStates().stream()
                        .map(state -> Errors.forCode(state.errorCode()))
                        .collect(Collectors.toSet());
            }
        };
        try (var client = new RawClient(cluster.kafkaPort(1))) {
            init(client, "present", null);
        }
        // A listing succeeds once every coordinator has loaded.
        listed(new ListTransactionsOptions());
        try (var callers = Executors.newCachedThreadPool()) {
            for (var errors : callers.invokeAll(Collections.nCopies(4, describe))) {
                assertEquals(Set.of(Errors.TRANSACTIONAL_ID_NOT_FOUND), errors.get());
            }
        }
    }

    private static ProducerState onlyProducer(TopicPartition partition) throws Exception {
        List<ProducerState> producers = admin.describeProducers(List.of(partition))
                .partitionResult(partition)
                .get()
                .activeProducers();
        assertEquals(1, producers.size());
        return producers.getFirst();
    }

    private static ListTransactionsOptions matching(String pattern) {
        return new ListTransactionsOptions().filterOnTransactionalIdPattern(pattern);
    }

    private static List<String> listed(ListTransactionsOptions filter) throws Exception {
        return admin.listTransactions(filter).all().get().stream()
                .map(TransactionListing::transactionalId)
                .toList();
    }

    private static void abort(TopicPartition partition, long producerId, int epoch) throws Exception {
        admin.abortTransaction(new AbortTransactionSpec(partition, producerId, (short) epoch, 0))
                .all()
                .get();
    }

    private static Errors error(Executable call) {
        return Errors.forException(assertThrows(ExecutionException.class, call).getCause());
    }

    @Test
    void aSecondProducerFencesTheFirst() throws Exception {
        TopicPartition partition = topic("fencing");
        try (var first = cluster.producer(Map.of("transactional.id", "shared"));
                var second = cluster.producer(Map.of("transactional.id", "shared"))) {
            first.initTransactions();
            first.beginTransaction();
            first.send(new ProducerRecord<>("fencing", "zombie")).get();
            assertEquals(
                    Set.of(partition),
                    admin.describeTransactions(List.of("shared"))
                            .description("shared")
                            .get()
                            .topicPartitions());
            assertTrue(admin.listTransactions().all().get().stream()
                    .anyMatch(listed -> listed.transactionalId().equals("shared")));
            second.initTransactions();
            assertThrows(ProducerFencedException.class, first::commitTransaction);
            second.beginTransaction();
            second.send(new ProducerRecord<>("fencing", "owner"));
            second.commitTransaction();
        }
        assertEquals(List.of("owner"), values(cluster.read(partition, 2, COMMITTED)));
    }

    @Test
    void aProducerContinuesAfterItsTransactionTimedOut() throws Exception {
        TopicPartition partition = topic("timeout");
        try (var producer = cluster.producer(Map.of("transactional.id", "slow", "transaction.timeout.ms", 5_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("timeout", "late")).get();
            assertEquals(List.of(), cluster.read(partition, 1, COMMITTED));
            assertThrows(KafkaException.class, producer::commitTransaction);
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("timeout", "prompt"));
            producer.commitTransaction();
        }
        assertEquals(List.of("prompt"), values(cluster.read(partition, 2, COMMITTED)));
    }

    /** Kafka Streams relies on this to recover. */
    @Test
    void offsetsAfterATimeoutFenceTheProducer() throws Exception {
        TopicPartition partition = topic("stalled");
        try (var producer = cluster.producer(Map.of("transactional.id", "stalled", "transaction.timeout.ms", 5_000));
                var consumer = cluster.consumer(Map.of("group.id", "stalled"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("stalled", "late")).get();
            assertEquals(List.of(), cluster.read(partition, 1, COMMITTED));
            var offsets = Map.of(partition, new OffsetAndMetadata(1));
            assertThrows(
                    ProducerFencedException.class,
                    () -> producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata()));
        }
    }

    @Test
    void offsetsCommitWithTheirTransaction() throws Exception {
        TopicPartition partition = topic("offsets");
        try (var producer = cluster.producer(Map.of("transactional.id", "copier"));
                var consumer = cluster.consumer(Map.of("group.id", "copiers"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(3)), consumer.groupMetadata());
            producer.commitTransaction();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(Map.of(partition, new OffsetAndMetadata(9)), consumer.groupMetadata());
            producer.abortTransaction();
            assertEquals(3, consumer.committed(Set.of(partition)).get(partition).offset());
        }
    }

    @Test
    void version1KeepsItsEpochAndSequence() throws Exception {
        TopicPartition partition = topic("old");
        try (var client = new RawClient(cluster.kafkaPort(1))) {
            InitProducerIdResponseData producer = init(client, "old", null);
            for (int sequence = 0; sequence < 4; sequence++) {
                begin(client, "old", producer);
                assertEquals(Errors.NONE, produce(client, "old", producer, sequence));
                assertEquals(Errors.NONE, end(client, "old", producer, sequence % 2 == 0));
            }
            assertEquals(List.of("0", "2"), values(cluster.read(partition, 4, COMMITTED)));
            // A delayed write must not open a transaction that nothing would end.
            assertEquals(Errors.INVALID_TXN_STATE, produce(client, "old", producer, 4));
        }
    }

    @Test
    void onlyTheOwnerMayRaiseItsEpoch() throws Exception {
        try (var client = new RawClient(cluster.kafkaPort(1))) {
            InitProducerIdResponseData first = init(client, "bump", null);
            InitProducerIdResponseData raised = init(client, "bump", first);
            assertEquals(first.producerEpoch() + 1, raised.producerEpoch());
            assertEquals(raised, init(client, "bump", first), "a retry gets the same response");

            InitProducerIdResponseData successor = init(client, "bump", null);
            assertEquals(
                    Errors.PRODUCER_FENCED.code(), init(client, "bump", raised).errorCode());
            assertEquals(Errors.NONE.code(), init(client, "bump", successor).errorCode());
        }
    }

    /** The topic is new to the producer, as after its state has expired. */
    @Test
    void onlyTheJavaProducerIsToldThatItIsUnknown() throws Exception {
        topic("forgetful");
        try (var java = new RawClient(cluster.kafkaPort(1));
                var other = new RawClient(cluster.kafkaPort(1))) {
            java.call(
                    new ApiVersionsRequestData()
                            .setClientSoftwareName("apache-kafka-java")
                            .setClientSoftwareVersion("4"),
                    3,
                    ApiVersionsResponseData.class);
            long producerId = init(other, null, null).producerId();
            eventually(() ->
                    assertEquals(Errors.UNKNOWN_PRODUCER_ID, produceIdempotently(java, "forgetful", producerId, 7)));

            assertEquals(Errors.NONE, produceIdempotently(other, "forgetful", producerId, 7));
            assertEquals(Errors.NONE, produceIdempotently(other, "forgetful", producerId, 7));
            assertEquals(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, produceIdempotently(other, "forgetful", producerId, 9));
            assertEquals(Errors.NONE, produceIdempotently(other, "forgetful", producerId, 8));
        }
        assertEquals(
                2, cluster.read(new TopicPartition("forgetful", 0), 2, Map.of()).size());
    }

    @Test
    void noBatchOvertakesTheFirstOfItsProducer() throws Exception {
        try (var client = new RawClient(cluster.kafkaPort(1))) {
            long producerId = init(client, null, null).producerId();
            assertEquals(Errors.UNKNOWN_TOPIC_OR_PARTITION, produceIdempotently(client, "late", producerId, 0));
            topic("late");
            assertNotEquals(Errors.NONE, produceIdempotently(client, "late", producerId, 1));
            eventually(() -> assertEquals(Errors.NONE, produceIdempotently(client, "late", producerId, 0)));
        }
    }

    private static Errors produceIdempotently(RawClient client, String topic, long producerId, int sequence)
            throws IOException {
        return produce(
                client,
                null,
                topic,
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE, producerId, (short) 0, sequence, new SimpleRecord(new byte[1])));
    }

    private static InitProducerIdResponseData init(RawClient client, String id, InitProducerIdResponseData current) {
        var request = new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(600_000);
        if (current != null) {
            request.setProducerId(current.producerId()).setProducerEpoch(current.producerEpoch());
        }
        return Awaitility.await()
                .atMost(KafkaTestCluster.TIMEOUT)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .until(
                        () -> client.call(request, 4, InitProducerIdResponseData.class),
                        response -> !(Errors.forCode(response.errorCode()).exception() instanceof RetriableException));
    }

    private static void begin(RawClient client, String id, InitProducerIdResponseData producer) {
        var request = new AddPartitionsToTxnRequestData()
                .setV3AndBelowTransactionalId(id)
                .setV3AndBelowProducerId(producer.producerId())
                .setV3AndBelowProducerEpoch(producer.producerEpoch());
        request.v3AndBelowTopics().add(new AddPartitionsToTxnTopic().setName(id).setPartitions(List.of(0)));
        eventually(() -> assertEquals(
                0,
                client.call(request, 0, AddPartitionsToTxnResponseData.class)
                        .resultsByTopicV3AndBelow()
                        .find(id)
                        .resultsByPartition()
                        .find(0)
                        .partitionErrorCode()));
    }

    private static Errors produce(RawClient client, String id, InitProducerIdResponseData producer, int sequence)
            throws IOException {
        MemoryRecords records = MemoryRecords.withTransactionalRecords(
                Compression.NONE,
                producer.producerId(),
                producer.producerEpoch(),
                sequence,
                new SimpleRecord(Integer.toString(sequence).getBytes(StandardCharsets.UTF_8)));
        return produce(client, id, id, records);
    }

    private static Errors produce(RawClient client, String id, String topic, MemoryRecords records) throws IOException {
        var request = new ProduceRequestData()
                .setTransactionalId(id)
                .setAcks((short) -1)
                .setTimeoutMs(60_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
        return Errors.forCode(client.call(request, 7, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .getFirst()
                .errorCode());
    }

    private static Errors end(RawClient client, String id, InitProducerIdResponseData producer, boolean commit)
            throws IOException {
        var request = new EndTxnRequestData()
                .setTransactionalId(id)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setCommitted(commit);
        return Errors.forCode(client.call(request, 1, EndTxnResponseData.class).errorCode());
    }
}
