package dev.balsa.chaos.scripted;

import static dev.balsa.chaos.simulated.BlockingClient.partition;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.DeleteOffsetsRequest;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.ResetOffsetsRequest;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker rejects malformed, ambiguous and oversized requests, and still accepts similar valid ones. */
class InvalidRequestTest {
    private static final TopicPartition ORDERS = partition("orders", 0);

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            return new byte[0];
        }
    };

    private final ScriptedCluster cluster = ScriptedCluster.started(1);
    private String ordersId;

    @BeforeEach
    void createTopic() {
        cluster.via(1).createTopic("orders", 1, 1);
        ordersId = cluster.via(1).metadata().getTopics(0).getTopicId();
        cluster.via(1).produce("orders", 0, "first");
    }

    private void assertInvalid(String method, Message.Builder request, String cause) {
        assertInvalid(method, request.build().toByteString(), cause);
    }

    private void assertInvalid(String method, ByteString request, String cause) {
        MethodDescriptor<byte[], byte[]> raw = MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("balsa.v1." + method)
                .build();
        StatusRuntimeException error = assertThrows(
                StatusRuntimeException.class,
                () -> ClientCalls.blockingUnaryCall(
                        cluster.via(1).channel(), raw, CallOptions.DEFAULT, request.toByteArray()));
        assertEquals(Status.Code.INVALID_ARGUMENT, error.getStatus().getCode(), error.getMessage());
        assertTrue(error.getMessage().contains(cause), error.getMessage());
    }

    @Test
    void oneofMustHaveOneTrueMember() {
        ResetOffsetsRequest.Builder reset =
                ResetOffsetsRequest.newBuilder().setGroup("g").addTopics("orders");
        assertInvalid("OffsetService/ResetOffsets", reset.setLatest(false), "latest is false");
        ByteString both = reset.setEarliest(true)
                .build()
                .toByteString()
                .concat(ResetOffsetsRequest.newBuilder().setLatest(true).build().toByteString());
        assertInvalid("OffsetService/ResetOffsets", both, "both set");
        assertInvalid(
                "FetchService/Subscribe",
                SubscribeRequest.newBuilder().setTarget(ORDERS).setLatest(false),
                "is false");
        assertInvalid(
                "FetchService/ListOffsets",
                ListOffsetsRequest.newBuilder()
                        .addPartitions(ListOffsetsPartition.newBuilder()
                                .setTarget(ORDERS)
                                .setEarliest(false)),
                "is false");
    }

    @Test
    void transferOfAnInternalPartitionNamesTheAlternative() {
        assertInvalid(
                "PartitionService/TransferLeadership",
                TransferLeadershipRequest.newBuilder()
                        .setTarget(TopicPartition.newBuilder().setTopic("__groups")),
                "balsa broker drain");
    }

    @Test
    void unknownEnumValuesAndNegativeNumbers() {
        assertInvalid("GroupService/ListGroups", ListGroupsRequest.newBuilder().addStatesValue(9), "states is 9");
        assertInvalid("TopicService/ListTopics", ListTopicsRequest.newBuilder().setPageSize(-1), "page_size is -1");
        assertInvalid(
                "OffsetService/ResetOffsets",
                ResetOffsetsRequest.newBuilder().setGroup("g").setDurationMs(Long.MIN_VALUE),
                "must not be negative");
    }

    @Test
    void bytesThatAreNoMessage() {
        assertInvalid("MetadataService/GetMetadata", ByteString.fromHex("0a0561"), "not a valid");
        assertInvalid("MetadataService/GetMetadata", ByteString.fromHex("0a01ff"), "not a valid");
        assertInvalid("MetadataService/GetMetadata", ByteString.fromHex("0801"), "wrong type");
        assertInvalid("ProduceService/ProduceStream", ByteString.fromHex("ff"), "not a valid");
    }

    @Test
    void duplicatePartitions() {
        OffsetCommit.Builder byName = OffsetCommit.newBuilder().setTarget(ORDERS);
        assertInvalid(
                "OffsetService/CommitOffsets",
                CommitOffsetsRequest.newBuilder()
                        .setGroup("g")
                        .addOffsets(byName)
                        .addOffsets(
                                OffsetCommit.newBuilder().setTopicId(ordersId).setOffset(1)),
                "twice");
        assertInvalid(
                "OffsetService/FetchOffsets",
                FetchOffsetsRequest.newBuilder()
                        .setGroup("g")
                        .addPartitions(ORDERS)
                        .addPartitions(ORDERS),
                "twice");
        assertInvalid(
                "OffsetService/DeleteOffsets",
                DeleteOffsetsRequest.newBuilder()
                        .setGroup("g")
                        .addPartitions(ORDERS)
                        .addPartitions(ORDERS),
                "twice");
    }

    @Test
    void topicNameAndIdMustAgree() {
        CommitOffsetsRequest.Builder commit = CommitOffsetsRequest.newBuilder().setGroup("g");
        commit.addOffsetsBuilder().setTarget(partition("other", 0)).setTopicId(ordersId);
        assertInvalid("OffsetService/CommitOffsets", commit, "belongs to another topic than");
        commit.getOffsetsBuilder(0).setTopicId("1-1-1-1-1");
        assertInvalid("OffsetService/CommitOffsets", commit, "not a topic id");
        GroupHeartbeatRequest.Builder heartbeat =
                GroupHeartbeatRequest.newBuilder().setGroup("g").setMemberId("m");
        heartbeat.getOwnedBuilder().addTopicsBuilder().setTopic("other").setTopicId(ordersId);
        assertInvalid("GroupService/GroupHeartbeat", heartbeat, "belongs to another topic than");
    }

    @Test
    void tinyElementsCountByTheirDecodedSize() {
        Record record = Record.newBuilder()
                .addHeaders(RecordHeader.getDefaultInstance())
                .build();
        assertInvalid("ProduceService/Produce", write(2_000_000, record), "too many elements");
        Record headers = Record.newBuilder()
                .addAllHeaders(Collections.nCopies(2_000_000, RecordHeader.getDefaultInstance()))
                .build();
        assertInvalid("ProduceService/Produce", write(1, headers), "too many elements");
        ByteString unknownFields = ByteString.copyFrom(Collections.nCopies(300_000, ByteString.fromHex("7800")));
        assertInvalid("MetadataService/GetMetadata", unknownFields, "too many elements");
        assertTrue(produce(write(100_000, Record.getDefaultInstance())).hasAppended());
    }

    private static ProduceRequest.Builder write(int count, Record record) {
        ProduceRequest.Builder request = ProduceRequest.newBuilder();
        request.addWritesBuilder()
                .setTarget(ORDERS)
                .getRecordsBuilder()
                .addAllRecords(Collections.nCopies(count, record));
        return request;
    }

    private PartitionWriteResult produce(ProduceRequest.Builder request) {
        return ProduceServiceGrpc.newBlockingStub(cluster.via(1).channel())
                .produce(request.build())
                .getResults(0);
    }

    @Test
    void fieldsOfNewerClientsAndRepeatedNamesAreHarmless() {
        GetMetadataRequest request = GetMetadataRequest.newBuilder()
                .addAllTopics(Collections.nCopies(1_000, "orders"))
                .setUnknownFields(
                        UnknownFieldSet.newBuilder().mergeVarintField(99, -1).build())
                .build();
        assertEquals(
                1,
                MetadataServiceGrpc.newBlockingStub(cluster.via(1).channel())
                        .getMetadata(request)
                        .getTopicsCount());
    }

    @Test
    void producerIdMustHaveBeenIssued() {
        long issued = cluster.via(1).newProducerId();
        for (long id : new long[] {0, 2, issued + 1, issued}) {
            RecordBatchBuilder batch = new RecordBatchBuilder(256);
            batch.append(1, null, ByteBuffer.allocate(1), List.of());
            ProduceRequest.Builder request = ProduceRequest.newBuilder();
            request.addWritesBuilder()
                    .setTarget(ORDERS)
                    .setEncodedBatch(ByteString.copyFrom(batch.build(new ProducerStamp(id, (short) 0, 0, false))));
            assertEquals(
                    id == issued ? "" : "INVALID_RECORD",
                    produce(request).getError().getReason());
        }
    }

    @Test
    void oneRequestCoversAllPartitionsOfAWideTopic() {
        int partitions = 1_001;
        cluster.via(1).createTopic("wide", partitions, 1);
        FetchRequest.Builder fetch = FetchRequest.newBuilder();
        ListOffsetsRequest.Builder list = ListOffsetsRequest.newBuilder();
        for (int partition = 0; partition < partitions; partition++) {
            fetch.addPartitionsBuilder().setTarget(partition("wide", partition));
            list.addPartitionsBuilder().setTarget(partition("wide", partition)).setEarliest(true);
            list.addPartitionsBuilder().setTarget(partition("wide", partition)).setLatest(true);
        }
        var stub = FetchServiceGrpc.newBlockingStub(cluster.via(1).channel());
        cluster.await(
                "all partitions have a leader",
                () -> stub.listOffsets(list.build()).getOffsetsList().stream().allMatch(ListedOffset::hasOffset));
        stub.fetch(fetch.build()).getPartitionsList().forEach(each -> assertFalse(each.hasError(), each::toString));
    }
}
