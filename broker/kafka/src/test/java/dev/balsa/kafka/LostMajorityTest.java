package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One of two brokers, which cannot commit anything alone. */
@Tag("full")
@Timeout(240)
class LostMajorityTest {
    private static final String TOPIC = "events";

    @Test
    void aLeaderWithoutItsFollowerAcknowledgesOnlyItsOwnDisk(@TempDir Path directory) throws Exception {
        try (var cluster = new KafkaTestCluster(directory, 2, Map.of())) {
            cluster.createTopic(TOPIC, 1);
            AtomicInteger leader = new AtomicInteger();
            KafkaTestCluster.eventually(() -> {
                leader.set(leader.get() % 2 + 1);
                try (var client = new RawClient(cluster.kafkaPort(leader.get()))) {
                    assertEquals(Errors.NONE.code(), produce(client, -1).errorCode());
                }
            });
            try (var client = new RawClient(cluster.kafkaPort(leader.get()))) {
                cluster.stop(3 - leader.get());

                // On a slow machine the leader has stepped down by now, and rejects all of these requests.
                PartitionProduceResponse written = produce(client, 1);
                if (written.errorCode() == Errors.NONE.code()) {
                    assertNotEquals(Errors.OFFSET_OUT_OF_RANGE, fetch(client, written.baseOffset() + 1));
                }
                assertNotEquals(Errors.NONE.code(), produce(client, -1).errorCode());
            }
        }
    }

    private static PartitionProduceResponse produce(RawClient client, int acks) throws IOException {
        var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(2_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(TOPIC)
                        .setPartitionData(List.of(new PartitionProduceData()
                                .setRecords(
                                        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]))))));
        return client.call(request, 9, ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .getFirst();
    }

    private static Errors fetch(RawClient client, long offset) throws IOException {
        var request = new FetchRequestData()
                .setTopics(List.of(new FetchTopic()
                        .setTopic(TOPIC)
                        .setPartitions(List.of(new FetchPartition().setFetchOffset(offset)))));
        return Errors.forCode(client.call(request, 11, FetchResponseData.class)
                .responses()
                .getFirst()
                .partitions()
                .getFirst()
                .errorCode());
    }

    /** A mirror would otherwise take the groups of that coordinator for deleted, or never learn of them. */
    @Test
    void groupsAreNotListedWhileACoordinatorIsMissing(@TempDir Path directory) throws Exception {
        var options = Map.of("offsets.topic.replication.factor", "1", "offsets.topic.num.partitions", "6");
        try (var cluster = new KafkaTestCluster(directory, 3, options);
                var admin = cluster.admin(Map.of())) {
            cluster.createTopic(TOPIC, 1);
            admin.alterConsumerGroupOffsets("g", Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
            assertEquals(1, admin.listGroups().all().get().size());

            cluster.stop(3);

            KafkaTestCluster.eventually(() -> {
                try (var client = new RawClient(cluster.kafkaPort(1))) {
                    var metadata = client.call(new MetadataRequestData(), 12, MetadataResponseData.class);
                    assertEquals(2, metadata.brokers().size());
                    assertEquals(
                            Errors.COORDINATOR_LOAD_IN_PROGRESS.code(),
                            client.call(new ListGroupsRequestData(), 4, ListGroupsResponseData.class)
                                    .errorCode());
                }
            });
        }
    }

    @Test
    void aRestartedBrokerDescribesNoTopicsUntilItHasCaughtUp(@TempDir Path directory) throws Exception {
        var allTopics = new MetadataRequestData().setTopics(null);
        try (var cluster = new KafkaTestCluster(directory, 2, Map.of())) {
            cluster.createTopic(TOPIC, 1);
            cluster.stop(1);
            cluster.stop(2);
            cluster.start(1);
            Awaitility.await()
                    .atMost(KafkaTestCluster.TIMEOUT)
                    .pollInSameThread()
                    .ignoreException(ConnectException.class)
                    .untilAsserted(() -> {
                        try (var client = new RawClient(cluster.kafkaPort(1))) {
                            client.send(RawClient.frame(new ApiVersionsRequestData(), 2));
                            assertNotNull(client.receiveOrClosed());
                        }
                    });
            try (var client = new RawClient(cluster.kafkaPort(1))) {
                client.send(RawClient.frame(allTopics, 12));
                assertNull(client.receiveOrClosed());
            }

            cluster.start(2);
            cluster.awaitReady();
            try (var client = new RawClient(cluster.kafkaPort(1))) {
                assertEquals(
                        1,
                        client.call(allTopics, 12, MetadataResponseData.class)
                                .topics()
                                .size());
            }
        }
    }
}
