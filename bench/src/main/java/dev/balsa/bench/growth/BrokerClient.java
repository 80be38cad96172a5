package dev.balsa.bench.growth;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GroupHeartbeatRequest;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.GroupSubscription;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OffsetCommit;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

/** Blocking requests to one broker, which forwards them. Transient errors are retried. Thread-safe. */
final class BrokerClient implements AutoCloseable {
    static final String TOPIC = "benchmark";
    static final int PARTITIONS = 12;

    /** Each connection allows a limited number of concurrent calls. */
    private static final int CONNECTIONS = 4;

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(5);
    private static final RecordList RECORD = RecordList.newBuilder()
            .addRecords(Record.newBuilder().setValue(ByteString.copyFrom(new byte[20])))
            .build();

    private final String endpoint;
    private final List<ManagedChannel> channels;
    private final AtomicInteger rotation = new AtomicInteger();

    BrokerClient(String endpoint) {
        this.endpoint = endpoint;
        channels = Stream.generate(this::newChannel).limit(CONNECTIONS).toList();
    }

    private ManagedChannel newChannel() {
        return GrpcChannels.builder(endpoint).directExecutor().build();
    }

    TransactionalProducer initTransactions(String id) {
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setInstanceId(UUID.randomUUID().toString())
                .build();
        InitTransactionsResponse response = call(TransactionServiceGrpc.getInitTransactionsMethod(), request);
        return TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch())
                .build();
    }

    /** Runs a transaction of one record, and returns the producer for the next one. */
    TransactionalProducer transact(TransactionalProducer producer, int partition, TransactionOutcome outcome) {
        produce(TOPIC, partition, producer.getTransactionalId(), producer.getProducerId(), producer.getProducerEpoch());
        EndTransactionResponse response = call(
                TransactionServiceGrpc.getEndTransactionMethod(),
                EndTransactionRequest.newBuilder()
                        .setTransaction(producer)
                        .setOutcome(outcome)
                        .build());
        return producer.toBuilder()
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch())
                .build();
    }

    /** Writes one record as a new idempotent producer. */
    void produceOnce(String topic, int partition) {
        InitProducerResponse producer =
                call(ProduceServiceGrpc.getInitProducerMethod(), InitProducerRequest.getDefaultInstance());
        produce(topic, partition, "", producer.getProducerId(), producer.getProducerEpoch());
    }

    private void produce(String topic, int partition, String transactionalId, long producerId, int epoch) {
        ProduceRequest request = ProduceRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .addWrites(PartitionWrite.newBuilder()
                        .setTarget(TopicPartition.newBuilder().setTopic(topic).setPartition(partition))
                        .setRecords(RECORD)
                        .setProducer(ProducerSequence.newBuilder()
                                .setProducerId(producerId)
                                .setProducerEpoch(epoch)))
                .build();
        call(
                ProduceServiceGrpc.getProduceMethod(),
                request,
                response -> response.getResults(0).getError());
    }

    void commitOffset(String group, long offset) {
        CommitOffsetsRequest request = CommitOffsetsRequest.newBuilder()
                .setGroup(group)
                .addOffsets(OffsetCommit.newBuilder()
                        .setTarget(TopicPartition.newBuilder().setTopic(TOPIC))
                        .setOffset(offset))
                .build();
        call(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                request,
                response -> response.getOffsets(0).getError());
    }

    /** Joins a group with a member that is never heard from again. */
    void joinAndVanish(String group) {
        call(
                GroupServiceGrpc.getGroupHeartbeatMethod(),
                GroupHeartbeatRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(UUID.randomUUID().toString())
                        .setSubscription(GroupSubscription.newBuilder().addTopics(TOPIC))
                        .setSessionTimeoutMs(10_000)
                        .build());
    }

    /** Opens a connection for one request. */
    void connectOnce() {
        ManagedChannel channel = newChannel();
        try {
            var _ = MetadataServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT)
                    .getMetadata(GetMetadataRequest.getDefaultInstance());
        } finally {
            channel.shutdownNow();
        }
    }

    int transactionCoordinator(String id) {
        return call(
                        TransactionServiceGrpc.getFindTransactionCoordinatorMethod(),
                        FindTransactionCoordinatorRequest.newBuilder()
                                .setTransactionalId(id)
                                .build())
                .getCoordinator()
                .getLeaderId();
    }

    int groupCoordinator(String group) {
        return call(
                        GroupServiceGrpc.getFindCoordinatorMethod(),
                        FindCoordinatorRequest.newBuilder().setGroup(group).build())
                .getCoordinator()
                .getLeaderId();
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        return call(method, request, _ -> PartitionError.getDefaultInstance());
    }

    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request, Function<R, PartitionError> partitionError) {
        CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT);
        long startNanos = System.nanoTime();
        while (true) {
            Failure failure;
            try {
                ManagedChannel channel = channels.get(Math.floorMod(rotation.getAndIncrement(), CONNECTIONS));
                R response = ClientCalls.blockingUnaryCall(channel, method, options, request);
                PartitionError error = partitionError.apply(response);
                if (error.getReason().isEmpty()) {
                    return response;
                }
                failure = CommonMessages.toFailure(error);
            } catch (StatusRuntimeException e) {
                failure = GrpcErrors.ofForwarded(e, 0);
            }
            // A broker may not know a topic that another one has just created.
            boolean isTransient = failure.reason().isRetriable() || failure.reason() == ErrorReason.UNKNOWN_TOPIC;
            if (!isTransient || System.nanoTime() - startNanos > TIMEOUT.toNanos()) {
                throw new IllegalStateException(method.getBareMethodName() + " failed: " + failure);
            }
            LockSupport.parkNanos(RETRY_PAUSE.toNanos());
        }
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
