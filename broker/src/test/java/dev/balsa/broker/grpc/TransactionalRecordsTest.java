package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.BatchProposal;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.broker.replication.retention.ControlProposal;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.FakeGroup;
import dev.balsa.broker.testing.FakeLog;
import dev.balsa.broker.testing.FakeRegistrar;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.log.entry.ControlKinds;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.SubscribeResponse;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.log.Entry;
import io.grpc.Channel;
import io.grpc.Status;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactional writes and {@code read_committed} through gRPC, at the leader and through a broker that forwards. */
class TransactionalRecordsTest {
    private static final IsolationLevel COMMITTED = IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED;
    private static final long PRODUCER = 7;

    private final GrpcFixture leader = new GrpcFixture();
    private final GrpcFixture follower = new GrpcFixture();
    private final ReplicaFixture world = leader.world;

    TransactionalRecordsTest() throws IOException {}

    @BeforeEach
    void lead() {
        world.group.leadReady(1);
        world.group.confirmsReads(true);
        follower.other(2, leader.channel);
        follower.routes.put(GrpcFixture.id("orders", 0), GrpcFixture.known(1, new LeaderAndEpoch(2, 1)));
    }

    @AfterEach
    void close() {
        follower.close();
        leader.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void plainRecordsJoinTheTransactionOnEveryPath(boolean forwarded) {
        assertTrue(produce(forwarded, request().addWrites(write(PRODUCER))).hasAppended());
        var responses = new RecordedCall<ProduceStreamRequest, ProduceStreamResponse>();
        ProduceServiceGrpc.newStub(channel(forwarded))
                .produceStream(responses)
                .onNext(ProduceStreamRequest.newBuilder()
                        .setTransactionalId("t")
                        .setForward(forwarded)
                        .addWrites(write(PRODUCER + 1))
                        .build());
        commit();
        assertTrue(responses.responses().getFirst().getResults(0).getResult().hasAppended());
        assertEquals(
                List.of(
                        new TransactionIdentity("t", PRODUCER, (short) 0),
                        new TransactionIdentity("t", PRODUCER + 1, (short) 0)),
                world.coordinator.calls.stream()
                        .map(FakeRegistrar.Call::transaction)
                        .toList());
        assertEquals("[] next 0 stable 0", text(fetch(forwarded, fetchFrom(0))));
    }

    @Test
    void partitionsOfOneRequestShareARegistration() throws IOException {
        RaftGroupId second = new RaftGroupId(2);
        FakeGroup group = startLeader(second, 1);
        var other = write(PRODUCER).setTarget(GrpcFixture.TARGET.toBuilder().setPartition(1));
        var call = new RecordedCall<ProduceRequest, ProduceResponse>();
        ProduceServiceGrpc.newStub(leader.channel)
                .produce(request().addWrites(write(PRODUCER)).addWrites(other).build(), call);
        commit();
        group.run();
        group.commitAll();
        assertTrue(call.response().getResultsList().stream().allMatch(PartitionWriteResult::hasAppended));
        assertEquals(1, world.coordinator.calls.size());
        assertEquals(
                List.of(new RaftGroupId(1), second),
                world.coordinator.calls.getFirst().participants());
    }

    @Test
    void writesThatContradictTheirRequestAreRejected() {
        ByteBuffer plain = Batches.bytes(new ProducerStamp(PRODUCER, (short) 0, 0, false), "a");
        var encoded = write(PRODUCER).clearProducer().setEncodedBatch(ByteString.copyFrom(plain));
        assertEquals(
                "INVALID_RECORD",
                produce(false, request().addWrites(encoded)).getError().getReason());
        var anonymous = write(PRODUCER).clearProducer();
        assertEquals(
                "INVALID_REQUEST",
                produce(false, request().addWrites(anonymous)).getError().getReason());
        var call = new RecordedCall<ProduceRequest, ProduceResponse>();
        ProduceServiceGrpc.newStub(leader.channel)
                .produce(
                        request()
                                .setAcks(AckLevel.ACK_LEVEL_LEADER)
                                .addWrites(write(PRODUCER))
                                .build(),
                        call);
        call.error(Status.Code.INVALID_ARGUMENT, "INVALID_REQUEST");
        assertEquals(0, world.replica.view().highWatermark());
        assertEquals(List.of(), world.coordinator.calls);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fetchOmitsAbortedRecordsAndStopsAtAnOpenTransaction(boolean forwarded) {
        history();
        assertEquals("[0, 3] next 5 stable 5", text(fetch(forwarded, fetchFrom(0))));
        assertEquals("[] next 5 stable 5", text(fetch(forwarded, fetchFrom(4).setMaxWaitMs(9_000))));
        assertEquals("[] next 6 stable 5", text(fetch(forwarded, fetchFrom(6))));
        assertEquals(
                "[4, 5, 6] next 7 stable 5", text(fetch(forwarded, fetchFrom(4).clearIsolationLevel())));
        FetchedData encoded = data(fetch(forwarded, fetchFrom(0).setFormat(RecordFormat.RECORD_FORMAT_ENCODED)));
        assertEquals(2, encoded.getEncodedBatchesCount());
        assertEquals(5, encoded.getNextOffset());
    }

    @Test
    void responseThatEndsInsideABatchDoesNotPassLaterAbortedRecords() {
        world.produce(Batches.plain("a", "b"), Acks.QUORUM);
        transaction(0, 1, false);
        assertEquals("[0] next 1 stable 3", text(fetch(false, fetchFrom(0).setMaxBytes(1))));
        assertEquals("[1] next 3 stable 3", text(fetch(false, fetchFrom(1).setMaxBytes(1))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void markerEndsALongPollOnceEnoughBytesAreVisible(boolean forwarded) {
        world.produce(Batches.transactional(PRODUCER, 0, 0), Acks.QUORUM);
        commit();
        var any = fetch(forwarded, fetchFrom(0).setMaxWaitMs(9_000));
        var much = fetch(forwarded, fetchFrom(0).setMaxWaitMs(9_000).setMinBytes(1_000));
        world.produce(Batches.plain("a"), Acks.QUORUM);
        commit();
        assertFalse(any.isClosed());
        var _ = world.mark(PRODUCER, 0, true);
        assertFalse(any.isClosed(), "the marker is not committed");
        commit();
        assertEquals("[0, 1] next 2 stable 2", text(any));
        assertFalse(much.isClosed());
        world.produce(Batches.large(1_000), Acks.QUORUM);
        commit();
        assertEquals("[0, 1, 2] next 3 stable 3", text(much));
    }

    @Test
    void longAbortedStretchIsPassedInBoundedSteps() {
        for (int sequence = 0; sequence < 10; sequence++) {
            var stamp = new ProducerStamp(PRODUCER, (short) 0, sequence, true);
            world.produce(Batches.checked(Batches.bytes(stamp, "x".repeat(300_000))), Acks.QUORUM);
        }
        var _ = world.mark(PRODUCER, 0, false);
        commit();
        assertEquals("[] next 3 stable 10", text(fetch(false, fetchFrom(0).setMaxWaitMs(9_000))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void subscriptionEndsAtTheLastStableOffsetOrFollowsIt(boolean forwarded) {
        history();
        var untilEnd =
                subscribe(forwarded, SubscribeRequest.newBuilder().setOffset(4).setUntilEnd(true));
        assertEquals(List.of("[] next 5 stable 5"), texts(untilEnd));
        assertTrue(untilEnd.isCompleted());
        var latest = subscribe(forwarded, SubscribeRequest.newBuilder().setLatest(true));
        assertEquals(List.of(), texts(latest));
        var _ = world.mark(PRODUCER, 3, true);
        commit();
        assertEquals(List.of("[5, 6] next 7 stable 7"), texts(latest));
        transaction(4, 1, false);
        assertEquals("[] next 8 stable 8", texts(latest).getLast());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offsetLookupsSeeOnlyCommittedTransactions(boolean stored) {
        transaction(0, 300, false);
        world.produce(Batches.transactional(PRODUCER, 1, 0), Acks.QUORUM);
        world.produce(Batches.plain("a"), Acks.QUORUM);
        commit();
        world.group.storeTo(stored ? world.group.entries().size() : 0);
        var byTime = ListOffsetsPartition.newBuilder().setTimestampMs(Batches.TIME_MS);
        var latest = ListOffsetsPartition.newBuilder().setLatest(true);
        assertEquals(300, lookUp(latest, COMMITTED));
        assertEquals(302, lookUp(latest, IsolationLevel.ISOLATION_LEVEL_UNSPECIFIED));
        assertEquals(0, lookUp(byTime, IsolationLevel.ISOLATION_LEVEL_UNSPECIFIED));
        assertEquals(-1, lookUp(byTime, COMMITTED));
        var _ = world.mark(PRODUCER, 1, false);
        commit();
        assertEquals(301, lookUp(byTime, COMMITTED));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recordsThatSurviveADeletionShareTheOutcomeOfTheirTransaction(boolean isCommit) {
        var stamp = new ProducerStamp(PRODUCER, (short) 0, 0, true);
        world.produce(Batches.checked(Batches.bytes(stamp, "a", "b")), Acks.QUORUM);
        commit();
        world.replica.deleteRecords(1, _ -> {}, _ -> {});
        commit();
        var byTime = ListOffsetsPartition.newBuilder().setTimestampMs(0);
        assertEquals("[] next 1 stable 1", text(fetch(false, fetchFrom(1))));
        assertEquals(-1, lookUp(byTime, COMMITTED));
        var _ = world.mark(PRODUCER, 0, isCommit);
        commit();
        assertEquals((isCommit ? "[1]" : "[]") + " next 2 stable 2", text(fetch(false, fetchFrom(1))));
        assertEquals(isCommit ? 1 : -1, lookUp(byTime, COMMITTED));
    }

    @Test
    void controlBatchCannotEndATransaction() {
        ByteBuffer batch = Batches.bytes(new ProducerStamp(PRODUCER, (short) 0, 0, true), "a");
        byte[] control = ByteString.copyFrom(batch).toByteArray();
        // Sets the control attribute, and the checksum that covers it.
        control[22] |= 0x20;
        CRC32C crc = new CRC32C();
        crc.update(control, 21, control.length - 21);
        ByteBuffer.wrap(control).putInt(17, (int) crc.getValue());
        var write = write(PRODUCER).clearProducer().setEncodedBatch(ByteString.copyFrom(control));
        assertTrue(produce(false, request().addWrites(write))
                .getError()
                .getMessage()
                .contains("control batch"));
    }

    @Test
    void oneFetchExaminesABoundedAmountOfAbortedData() throws IOException {
        var request = FetchRequest.newBuilder().setIsolationLevel(COMMITTED);
        var stamp = new ProducerStamp(PRODUCER, (short) 0, 0, true);
        CheckedBatch batch = Batches.checked(Batches.bytes(stamp, "x".repeat(1_000_000)));
        List<FakeGroup> groups = new ArrayList<>();
        for (int partition = 1; partition <= 20; partition++) {
            FakeGroup group = startLeader(new RaftGroupId(1 + partition), partition);
            var abort = new TransactionMarker(PRODUCER, (short) 0, 1, false, true);
            for (Proposal proposal : List.of(
                    new BatchProposal(batch), new ControlProposal(ControlKinds.MARKER, MarkerPayload.encode(abort)))) {
                Entry last = group.entries().getLast();
                group.receive(List.of(group.factory().create(last, last.index() + 1, 1, proposal)));
            }
            group.commitAll();
            groups.add(group);
            request.addPartitionsBuilder()
                    .setTarget(GrpcFixture.TARGET.toBuilder().setPartition(partition));
        }
        var call = fetch(false, request);
        groups.forEach(FakeGroup::run);
        assertEquals(
                17,
                call.response().getPartitionsList().stream()
                        .mapToLong(partition -> partition.getData().getNextOffset())
                        .sum());
    }

    /** Offset 0 is committed, 1, 2 and 4 are aborted, 5 is open, and 3 and 6 are not transactional. */
    private void history() {
        transaction(0, 1, true);
        transaction(1, 2, false);
        world.produce(Batches.plain("a"), Acks.QUORUM);
        transaction(2, 1, false);
        world.produce(Batches.transactional(PRODUCER, 3, 0), Acks.QUORUM);
        world.produce(Batches.plain("b"), Acks.QUORUM);
        commit();
    }

    private void transaction(int epoch, int batches, boolean isCommit) {
        for (int sequence = 0; sequence < batches; sequence++) {
            world.produce(Batches.transactional(PRODUCER, epoch, sequence), Acks.QUORUM);
        }
        var _ = world.mark(PRODUCER, epoch, isCommit);
        commit();
    }

    private FakeGroup startLeader(RaftGroupId id, int partition) throws IOException {
        world.replicas.start(
                new FakeLog(ReplicaFixture.descriptor(id, "orders", partition)),
                PartitionSettings.DEFAULT,
                RaftSettings.DEFAULT);
        FakeGroup group = Objects.requireNonNull(world.host.group(id));
        group.leadReady(1);
        return group;
    }

    private void commit() {
        world.group.run();
        world.group.commitAll();
    }

    private Channel channel(boolean forwarded) {
        return forwarded ? follower.channel : leader.channel;
    }

    private static ProduceRequest.Builder request() {
        return ProduceRequest.newBuilder().setTransactionalId("t");
    }

    private static PartitionWrite.Builder write(long producerId) {
        PartitionWrite.Builder write = PartitionWrite.newBuilder().setTarget(GrpcFixture.TARGET);
        write.getProducerBuilder().setProducerId(producerId);
        write.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFromUtf8("a"));
        return write;
    }

    private PartitionWriteResult produce(boolean forwarded, ProduceRequest.Builder request) {
        var call = new RecordedCall<ProduceRequest, ProduceResponse>();
        ProduceServiceGrpc.newStub(channel(forwarded)).produce(request.build(), call);
        commit();
        return call.response().getResults(0);
    }

    private static FetchRequest.Builder fetchFrom(long offset) {
        return FetchRequest.newBuilder()
                .setIsolationLevel(COMMITTED)
                .addPartitions(FetchPartition.newBuilder()
                        .setTarget(GrpcFixture.TARGET)
                        .setOffset(offset));
    }

    private RecordedCall<FetchRequest, FetchResponse> fetch(boolean forwarded, FetchRequest.Builder request) {
        var call = new RecordedCall<FetchRequest, FetchResponse>();
        FetchServiceGrpc.newStub(channel(forwarded)).fetch(request.build(), call);
        world.group.run();
        return call;
    }

    private RecordedCall<SubscribeRequest, SubscribeResponse> subscribe(
            boolean forwarded, SubscribeRequest.Builder request) {
        var call = new RecordedCall<SubscribeRequest, SubscribeResponse>();
        FetchServiceGrpc.newStub(channel(forwarded))
                .subscribe(
                        request.setTarget(GrpcFixture.TARGET)
                                .setIsolationLevel(COMMITTED)
                                .build(),
                        call);
        world.group.run();
        return call;
    }

    private long lookUp(ListOffsetsPartition.Builder query, IsolationLevel level) {
        var call = new RecordedCall<ListOffsetsRequest, ListOffsetsResponse>();
        FetchServiceGrpc.newStub(follower.channel)
                .listOffsets(
                        ListOffsetsRequest.newBuilder()
                                .setIsolationLevel(level)
                                .addPartitions(query.setTarget(GrpcFixture.TARGET))
                                .build(),
                        call);
        world.runColdReads();
        ListedOffset listed = call.response().getOffsets(0);
        assertTrue(listed.hasOffset(), listed::toString);
        return listed.getOffset();
    }

    private static FetchedData data(RecordedCall<FetchRequest, FetchResponse> call) {
        FetchedPartition partition = call.response().getPartitions(0);
        assertTrue(partition.hasData(), partition::toString);
        return partition.getData();
    }

    private static List<String> texts(RecordedCall<SubscribeRequest, SubscribeResponse> call) {
        return call.responses().stream()
                .map(response -> text(response.getData()))
                .toList();
    }

    private static String text(RecordedCall<FetchRequest, FetchResponse> call) {
        return text(data(call));
    }

    private static String text(FetchedData data) {
        return data.getRecords().getRecordsList().stream()
                        .map(each -> each.getOffset())
                        .toList() + " next " + data.getNextOffset() + " stable " + data.getLastStableOffset();
    }
}
