package dev.balsa.broker.server;

import static dev.balsa.broker.server.BrokerCalls.target;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Every broker serves every request, although the brokers cannot reach each other's advertised client addresses. */
@Tag("full")
@Timeout(120)
class OneAddressTest {
    private static final List<Integer> BROKERS = List.of(1, 2, 3);

    @TempDir
    static Path directory;

    private static LocalBrokers brokers;

    @BeforeAll
    static void start() throws Exception {
        brokers = new LocalBrokers(directory, 3, 3).option("offsets.topic.num.partitions", "3");
        for (int id : BROKERS) {
            brokers.option("advertised.listener", "127.0.0.1:" + id).start(id);
        }
        BrokerCalls.awaitReady(brokers);
    }

    @AfterAll
    static void stop() {
        brokers.close();
    }

    /** Creates a topic with one partition on each broker, and one record "first" in each. */
    private static void spread(String topic) {
        BrokerCalls.create(brokers, 1, topic, 3, 1);
        for (int partition = 0; partition < 3; partition++) {
            BrokerCalls.produceWithRetry(brokers, 1, topic, partition, "first");
        }
    }

    private static FetchRequest.Builder fetchAll(String topic, long offset) {
        FetchRequest.Builder request = FetchRequest.newBuilder();
        for (int partition = 0; partition < 3; partition++) {
            request.addPartitionsBuilder().setTarget(target(topic, partition)).setOffset(offset);
        }
        return request;
    }

    private static List<String> values(List<Record> records) {
        return records.stream().map(record -> record.getValue().toStringUtf8()).toList();
    }

    private static List<List<String>> values(FetchResponse response) {
        response.getPartitionsList().forEach(partition -> assertTrue(partition.hasData(), partition::toString));
        return response.getPartitionsList().stream()
                .map(partition -> values(partition.getData().getRecords().getRecordsList()))
                .toList();
    }

    @Test
    void fetchReadsFromSeveralLeadersAndWakesForAnyOfThem() throws Exception {
        spread("fetched");
        var stub = FetchServiceGrpc.newFutureStub(brokers.channel(1));
        List<String> first = List.of("first");
        assertEquals(
                List.of(first, first, first),
                values(stub.fetch(fetchAll("fetched", 0).build()).get()));
        FetchRequest.Builder request = fetchAll("fetched", 1).setMaxWaitMs(30_000);
        for (int partition = 0; partition < 3; partition++) {
            Future<FetchResponse> poll = stub.fetch(request.build());
            BrokerCalls.produceWithRetry(brokers, 1, "fetched", partition, "second");
            assertEquals(
                    List.of("second"), values(poll.get(20, TimeUnit.SECONDS)).get(partition));
            request.getPartitionsBuilder(partition).setOffset(2);
        }
        assertEquals(
                List.of(List.of(), List.of(), List.of()),
                values(stub.fetch(request.setMaxWaitMs(50).build()).get()));
    }

    @Test
    void subscriptionsFollowAnyLeader() {
        spread("followed");
        var stub = FetchServiceGrpc.newBlockingStub(brokers.channel(1));
        for (int partition = 0; partition < 3; partition++) {
            SubscribeRequest.Builder request = SubscribeRequest.newBuilder().setTarget(target("followed", partition));
            Iterator<SubscribeResponse> live =
                    stub.subscribe(request.setEarliest(true).build());
            assertEquals(List.of("first"), next(live));
            BrokerCalls.produceWithRetry(brokers, 1, "followed", partition, "second");
            assertEquals(List.of("second"), next(live));
            Iterator<SubscribeResponse> bounded =
                    stub.subscribe(request.setOffset(1).setUntilEnd(true).build());
            assertEquals(List.of("second"), next(bounded));
            assertFalse(bounded.hasNext());
            assertFalse(stub.subscribe(request.setLatest(true).build()).hasNext());
        }
    }

    @Test
    void subscriptionsAreBoundToTheTopicId() {
        spread("bound");
        String topicId = TopicServiceGrpc.newBlockingStub(brokers.channel(1))
                .getTopic(GetTopicRequest.newBuilder().setName("bound").build())
                .getTopic()
                .getTopicId();
        var stub = FetchServiceGrpc.newBlockingStub(brokers.channel(1));
        for (int partition = 0; partition < 3; partition++) {
            SubscribeRequest.Builder request = SubscribeRequest.newBuilder()
                    .setTarget(target("bound", partition))
                    .setOffset(0)
                    .setUntilEnd(true);
            assertEquals(
                    List.of("first"),
                    next(stub.subscribe(request.setTopicId(topicId).build())));
            Iterator<SubscribeResponse> other =
                    stub.subscribe(request.setTopicId(new UUID(1, 1).toString()).build());
            assertEquals(
                    Status.Code.NOT_FOUND,
                    assertThrows(StatusRuntimeException.class, other::hasNext)
                            .getStatus()
                            .getCode());
        }
    }

    /** Skips keep-alives. */
    private static List<String> next(Iterator<SubscribeResponse> stream) {
        List<String> values = List.of();
        while (values.isEmpty()) {
            values = values(stream.next().getData().getRecords().getRecordsList());
        }
        return values;
    }

    @Test
    void forwardedStreamKeepsTheOrderAfterAFailure() throws Exception {
        spread("streamed");
        var stream = ProduceServiceGrpc.newBlockingV2Stub(brokers.channel(1)).produceStream();
        for (int partition = 0; partition < 3; partition++) {
            for (String value : List.of("second", "invalid", "overtaking", "resumed")) {
                ProduceStreamRequest.Builder request =
                        ProduceStreamRequest.newBuilder().setForward(true);
                request.addWritesBuilder()
                        .setTarget(target("streamed", partition))
                        .setResume(value.equals("resumed"))
                        .getRecordsBuilder()
                        .addRecordsBuilder()
                        .setValue(ByteString.copyFromUtf8(value))
                        .setNullValue(value.equals("invalid"));
                stream.write(request.build());
            }
            List<String> outcomes = new ArrayList<>();
            while (outcomes.size() < 4) {
                outcomes.add(stream.read().getResults(0).getResult().getError().getReason());
            }
            assertEquals(List.of("", "INVALID_RECORD", "STREAM_PARTITION_FAILED", ""), outcomes);
            assertEquals(
                    List.of("first", "second", "resumed"), BrokerCalls.fetchAll(brokers, 1, "streamed", partition));
        }
        stream.halfClose();
        assertFalse(stream.hasNext());
    }

    @Test
    void groupsAndTopicsAreManagedThroughEveryBroker() {
        for (int via : BROKERS) {
            BrokerCalls.create(brokers, via, "via-" + via, 1, 1);
            var groups = GroupServiceGrpc.newBlockingStub(brokers.channel(via));
            GroupHeartbeatRequest join = GroupHeartbeatRequest.newBuilder()
                    .setGroup("group")
                    .setMemberId("member-" + via)
                    .setSubscription(GroupSubscription.newBuilder().addTopics("via-" + via))
                    .build();
            await().atMost(Duration.ofSeconds(30))
                    .pollDelay(Duration.ZERO)
                    .ignoreExceptions()
                    .until(() -> groups.groupHeartbeat(join).getMemberEpoch() > 0);
            assertEquals(
                    via,
                    groups.listGroups(ListGroupsRequest.getDefaultInstance())
                            .getGroups(0)
                            .getMembers());
        }
    }

    @Test
    void longPollsDoNotDelayWrites() throws Exception {
        spread("idle");
        spread("busy");
        FetchRequest request = fetchAll("idle", 1).setMaxWaitMs(30_000).build();
        List<ManagedChannel> consumers = new ArrayList<>();
        try {
            List<Future<FetchResponse>> polls = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                ManagedChannel consumer = NettyChannelBuilder.forAddress("127.0.0.1", brokers.clientPort(1))
                        .usePlaintext()
                        .build();
                consumers.add(consumer);
                for (int poll = 0; poll < 200; poll++) {
                    polls.add(FetchServiceGrpc.newFutureStub(consumer).fetch(request));
                }
                // Follows the polls on every hop, so they are all waiting once it returns.
                values(FetchServiceGrpc.newBlockingStub(consumer)
                        .fetch(fetchAll("idle", 0).build()));
            }
            for (int partition = 0; partition < 3; partition++) {
                PartitionWriteResult result = BrokerCalls.produce(brokers, 1, "busy", partition, "meanwhile");
                assertTrue(result.hasAppended(), result::toString);
            }
            assertTrue(polls.stream().noneMatch(Future::isDone));
        } finally {
            consumers.forEach(ManagedChannel::shutdownNow);
        }
    }
}
