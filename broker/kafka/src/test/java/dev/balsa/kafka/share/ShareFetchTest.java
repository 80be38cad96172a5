package dev.balsa.kafka.share;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static dev.balsa.kafka.share.RawMember.ACCEPT;
import static dev.balsa.kafka.share.RawMember.PROMPTLY;
import static dev.balsa.kafka.share.RawMember.REJECT;
import static dev.balsa.kafka.share.RawMember.RELEASE;
import static dev.balsa.kafka.share.RawMember.RENEW;
import static dev.balsa.kafka.share.RawMember.deliveries;
import static dev.balsa.kafka.share.RawMember.error;
import static dev.balsa.kafka.share.RawMember.first;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.QueueAdmin;
import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Share sessions on two brokers, with raw requests and Kafka's consumer. Each test has its own topic and group. */
@Tag("full")
@Timeout(120)
class ShareFetchTest {
    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;
    private static KafkaProducer<String, String> producer;

    private final String name = "q" + UUID.randomUUID();
    private Uuid topicId;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 2, Map.of("auto.leader.rebalance.enable", "false"));
        admin = cluster.admin(Map.of());
        balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()));
        producer = cluster.producer(Map.of("linger.ms", 10_000, "compression.type", "lz4", "retry.backoff.ms", 10));
    }

    @AfterAll
    static void stop() {
        producer.close();
        balsa.close();
        admin.close();
        cluster.close();
    }

    /** Creates a queue whose partitions broker 1 leads. Each option is "key=value". */
    private void create(int partitions, String... options) throws Exception {
        Map<Integer, List<Integer>> replicas = new HashMap<>();
        IntStream.range(0, partitions).forEach(index -> replicas.put(index, List.of(1, 2)));
        topicId = admin.createTopics(List.of(new NewTopic(name, replicas)))
                .topicId(name)
                .get();
        IntStream.range(0, partitions).forEach(index -> moveLeader(index, 1));
        List<AlterConfigOp> changes = Stream.of(options)
                .map(option -> option.split("=", 2))
                .map(pair -> new AlterConfigOp(new ConfigEntry(pair[0], pair[1]), AlterConfigOp.OpType.SET))
                .toList();
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), changes))
                .all()
                .get();
        balsa.queues().create(name, name, QueueAdmin.Start.EARLIEST);
        try (RawMember probe = member("probe", 1)) {
            eventually(() -> assertEquals(Errors.NONE, error(probe.call(probe.request(1)))));
        }
    }

    private void moveLeader(int partition, int broker) {
        balsa.transferLeadership(new dev.balsa.client.TopicPartition(name, partition), OptionalInt.of(broker));
    }

    /** Writes one batch, with a record for each character as its key. */
    private void produce(int partition, String keys) throws Exception {
        var sent = keys.chars()
                .mapToObj(key -> producer.send(new ProducerRecord<>(name, partition, Character.toString(key), "value")))
                .toList();
        producer.flush();
        sent.getLast().get();
    }

    private RawMember member(String id, int broker) throws IOException {
        return new RawMember(new RawClient(cluster.kafkaPort(broker)), name, id, topicId);
    }

    private KafkaShareConsumer<String, String> consumer(String acknowledgement, String acquisition) {
        Map<String, Object> options = cluster.options(Map.of(
                "group.id", name,
                "max.poll.records", 3,
                "fetch.max.wait.ms", 100,
                "share.acknowledgement.mode", acknowledgement,
                "share.acquire.mode", acquisition));
        var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));
        return consumer;
    }

    private long backlog() {
        return balsa.queues().describe(name, name).getFirst().counts().backlog();
    }

    private static void assertTakes(RawMember member, String... expected) {
        assertEquals(List.of(expected), member.take(expected.length));
    }

    private static void assertEmpty(RawMember member) throws IOException {
        var response = member.call(member.request(100));
        assertEquals(Errors.NONE, error(response));
        assertEquals(List.of(), deliveries(response));
    }

    @ParameterizedTest
    @CsvSource({"1,batch_optimized", "2,batch_optimized", "2,record_limit"})
    void poisonRecordSparesTheRecordsOfAllPartitions(int otherLeader, String acquisition) throws Exception {
        create(3, "share.delivery.count.limit=2");
        produce(0, "abPcd");
        produce(1, "efgh");
        produce(2, "PiPjPkPlP");
        moveLeader(2, otherLeader);
        Set<String> stored = new HashSet<>();
        try (var consumer = consumer("explicit", acquisition)) {
            while (backlog() > 0) {
                var records = consumer.poll(Duration.ofMillis(100));
                List<String> keys = new ArrayList<>();
                records.forEach(record -> keys.add(record.key()));
                // Every first delivery fails too, so that all partitions have last deliveries at once.
                boolean isFirst = StreamSupport.stream(records.spliterator(), false)
                        .allMatch(record -> record.deliveryCount().orElseThrow() == 1);
                assertTrue(isFirst || keys.size() <= 1, keys::toString);
                boolean fails = isFirst || keys.contains("P");
                stored.addAll(fails ? List.of() : keys);
                records.forEach(record ->
                        consumer.acknowledge(record, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT));
                consumer.commitSync();
            }
        }
        assertEquals(12, stored.size());
    }

    @ParameterizedTest
    @CsvSource({"implicit,batch_optimized", "implicit,record_limit", "explicit,batch_optimized", "explicit,record_limit"
    })
    void kafkasConsumerGetsEachRecordOfSeveralLeadersOnce(String acknowledgement, String acquisition) throws Exception {
        create(3);
        for (int partition = 0; partition < 3; partition++) {
            produce(partition, "abcdefg");
        }
        moveLeader(2, 2);
        Set<String> seen = new HashSet<>();
        try (var consumer = consumer(acknowledgement, acquisition)) {
            while (seen.size() < 21) {
                var records = consumer.poll(Duration.ofMillis(100));
                assertTrue(acquisition.equals("batch_optimized") || records.count() <= 3);
                records.forEach(record -> assertTrue(seen.add(record.partition() + record.key())));
                if (acknowledgement.equals("explicit")) {
                    records.forEach(consumer::acknowledge);
                    consumer.commitSync().values().forEach(failure -> assertEquals(Optional.empty(), failure));
                }
            }
            consumer.commitSync();
        }
        assertEquals(0, backlog());
    }

    @Test
    void kafkasConsumerRenewsReleasesAndRejectsInKeyOrder() throws Exception {
        create(1, "share.order=key");
        produce(0, "aaa");
        var plan = List.of(
                AcknowledgeType.RENEW,
                AcknowledgeType.RELEASE,
                AcknowledgeType.ACCEPT,
                AcknowledgeType.REJECT,
                AcknowledgeType.ACCEPT);
        List<String> seen = new ArrayList<>();
        try (var consumer = consumer("explicit", "batch_optimized")) {
            while (seen.size() < plan.size()) {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    consumer.acknowledge(record, plan.get(seen.size()));
                    seen.add(record.offset() + "#" + record.deliveryCount().orElseThrow());
                }
            }
            assertEquals(Optional.of(30_000), consumer.acquisitionLockTimeoutMs());
        }
        assertEquals(List.of("0#1", "0#1", "0#2", "1#1", "2#1"), seen);
        eventually(() -> assertEquals(0, backlog()));
    }

    @Test
    void membersShareABatchAndALeavingOneReleasesOnlyItsPart() throws Exception {
        create(1);
        produce(0, "abcdefgh");
        try (RawMember closing = member("closing", 1);
                RawMember staying = member("staying", 1)) {
            try (RawMember dying = member("dying", 1)) {
                assertTakes(dying, "0#1", "1#1");
                assertTakes(closing, "2#1", "3#1");
                assertTakes(staying, "4#1");
                var rest = staying.call(staying.request(1, 4, 4, ACCEPT)
                        .setShareAcquireMode((byte) 0)
                        .setMaxWaitMs(30_000));
                assertEquals(0, first(rest).acknowledgeErrorCode());
                assertEquals(List.of("5#1", "6#1", "7#1"), deliveries(rest));
                assertEquals(Errors.INVALID_RECORD_STATE, staying.acknowledge(0, 0, ACCEPT));
                dying.startWaiting();
            }
            assertTakes(staying, "0#2", "1#2");
            assertEmpty(staying);

            closing.epoch = -1;
            assertEquals(Errors.NONE, closing.acknowledge(2, 2, ACCEPT));
            assertTakes(staying, "3#2");
            assertEquals(Errors.NONE, staying.acknowledge(5, 7, (byte) 0, RELEASE, REJECT));
            assertTakes(staying, "6#2");
            assertEmpty(staying);
        }
    }

    @Test
    void wrongRequestsChangeNothing() throws Exception {
        create(1, "share.renew.acknowledge.enable=false");
        produce(0, "abc");
        try (RawMember member = member("m", 1)) {
            assertEquals(Errors.INVALID_SHARE_SESSION_EPOCH, member.acknowledge(0, 0, ACCEPT));
            assertEquals(Errors.INVALID_REQUEST, error(member.call(member.request(1, 0, 0, ACCEPT))));
            assertEquals(
                    Errors.SHARE_SESSION_NOT_FOUND,
                    error(member.call(member.request(1).setShareSessionEpoch(1))));
            assertEquals(
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    error(member.call(member.request(1).setGroupId("absent"))));
            member.epoch = 0;
            assertTakes(member, "0#1", "1#1", "2#1");

            assertEquals(
                    Errors.INVALID_SHARE_SESSION_EPOCH,
                    error(member.call(member.request(1, 0, 0, ACCEPT).setShareSessionEpoch(9_999))));
            assertEquals(Errors.INVALID_REQUEST, member.acknowledge(0, 2, ACCEPT, ACCEPT));
            assertEquals(Errors.INVALID_REQUEST, member.acknowledge(0, 1, ACCEPT, (byte) 5));
            assertEquals(Errors.INVALID_REQUEST, member.acknowledge(1, 0, ACCEPT));
            assertEquals(Errors.INVALID_RECORD_STATE, member.acknowledge(0, Long.MAX_VALUE - 1, ACCEPT));
            assertEquals(Errors.INVALID_RECORD_STATE, member.acknowledge(0, 0, RENEW));
            assertEquals(3, backlog());

            assertEquals(Errors.NONE, member.acknowledge(0, 2, ACCEPT));
            member.startWaiting();
            admin.deleteTopics(List.of(name)).all().get();
            assertTimeout(PROMPTLY, member::receive);
            eventually(() -> assertEquals(Errors.UNKNOWN_TOPIC_ID, error(member.call(member.request(1)))));
        }
    }

    @Test
    void aLongPollEndsForARecordOfAnyPartitionOrForPendingAcknowledgements() throws Exception {
        create(3);
        try (RawMember member = member("m", 1)) {
            member.partitions = 3;
            assertEmpty(member);
            member.startWaiting();
            produce(2, "a");
            assertEquals(List.of("0#1"), deliveries(member.receive()));

            member.startWaiting();
            assertEquals(List.of(), deliveries(assertTimeout(PROMPTLY, member::receive)));

            // A backlog does not starve the other partitions.
            produce(0, "a".repeat(100));
            assertTakes(member, "0#1", "1#1");
            produce(1, "a");
            assertTrue(Stream.generate(() -> member.take(1)).limit(50).anyMatch(List.of("0#1")::equals));
        }
    }

    @Test
    void readCommittedSkipsAbortedRecordsAndStopsAtAnOpenTransaction() throws Exception {
        create(1, "share.isolation.level=read_committed");
        try (var transactional = cluster.producer(Map.of("transactional.id", name, "retry.backoff.ms", 10));
                RawMember member = member("m", 1)) {
            transactional.initTransactions();
            for (boolean commits : List.of(false, true, false)) {
                transactional.beginTransaction();
                long offset = transactional
                        .send(new ProducerRecord<>(name, "value"))
                        .get()
                        .offset();
                produce(0, "a");
                assertEmpty(member);
                if (commits) {
                    transactional.commitTransaction();
                    assertTakes(member, offset + "#1");
                } else {
                    transactional.abortTransaction();
                }
                assertTakes(member, (offset + 1) + "#1");
            }
            assertEquals(4, backlog());
        }
    }

    @Test
    void aNewLeaderRedeliversWhatWasNotAccepted() throws Exception {
        create(1);
        produce(0, "abc");
        try (RawMember before = member("m", 1);
                RawMember waiting = member("waiting", 1);
                RawMember after = member("m", 2)) {
            assertTakes(before, "0#1", "1#1", "2#1");
            assertEquals(Errors.NONE, before.acknowledge(1, 1, ACCEPT));
            waiting.startWaiting();
            moveLeader(0, 2);

            assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, error(assertTimeout(PROMPTLY, waiting::receive)));
            assertEquals(Errors.NOT_LEADER_OR_FOLLOWER, before.acknowledge(0, 0, ACCEPT));
            assertTakes(after, "0#2", "2#2");
            var redirect = before.call(before.request(1));
            assertEquals(2, first(redirect).currentLeader().leaderId());
            assertEquals(cluster.kafkaPort(2), redirect.nodeEndpoints().find(2).port());
        }
    }

    @Test
    void withKeyOrderALockOutlastsItsConnectionAndItsLeader() throws Exception {
        create(1, "share.order=key");
        produce(0, "aab");
        try (RawMember holder = member("holder", 1)) {
            assertTakes(holder, "0#1");
        }
        try (RawMember other = member("other", 1)) {
            assertTakes(other, "2#1");
            assertEmpty(other);
        }
        moveLeader(0, 2);
        produce(0, "c");
        try (RawMember holder = member("holder", 2)) {
            assertTakes(holder, "3#1");
            assertEquals(Errors.NONE, holder.acknowledge(0, 0, ACCEPT));
            assertTakes(holder, "1#1");
        }
    }

    @Test
    void aSessionThatStartsAgainTakesOverFromItsWaitingFetch() throws Exception {
        create(1);
        try (RawMember stale = member("m", 1);
                RawMember current = member("m", 1)) {
            stale.startWaiting();
            eventually(() -> assertEquals(
                    Errors.INVALID_SHARE_SESSION_EPOCH,
                    error(current.call(current.request(1).setShareSessionEpoch(9)))));
            assertEmpty(current);
            produce(0, "a");
            assertEquals(List.of(), deliveries(stale.receive()));
            assertTakes(current, "0#1");
        }
    }
}
