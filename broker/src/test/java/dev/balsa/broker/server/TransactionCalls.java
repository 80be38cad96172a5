package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceResponse;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/** A transactional client without a library. It retries the way that {@code transaction.proto} prescribes. */
record TransactionCalls(LocalBrokers brokers, int via) {
    TransactionServiceGrpc.TransactionServiceBlockingStub service() {
        return TransactionServiceGrpc.newBlockingStub(brokers.channel(via)).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    private OffsetServiceGrpc.OffsetServiceBlockingStub offsets() {
        return OffsetServiceGrpc.newBlockingStub(brokers.channel(via)).withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    TransactionalProducer init(String id, int timeoutMs) {
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(timeoutMs)
                .setInstanceId(UUID.randomUUID().toString())
                .build();
        InitTransactionsResponse response = retry(() -> service().initTransactions(request));
        return TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch())
                .build();
    }

    /** Writes the value to each partition, as the first write of the transaction there. */
    void produce(TransactionalProducer transaction, String value, TopicPartition... partitions) {
        ProduceRequest.Builder request =
                ProduceRequest.newBuilder().setTransactionalId(transaction.getTransactionalId());
        for (TopicPartition partition : partitions) {
            request.addWrites(write(partition, value)
                    .setProducer(ProducerSequence.newBuilder()
                            .setProducerId(transaction.getProducerId())
                            .setProducerEpoch(transaction.getProducerEpoch())));
        }
        retry(() -> {
            ProduceResponse response = ProduceServiceGrpc.newBlockingStub(brokers.channel(via))
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .produce(request.build());
            response.getResultsList().forEach(result -> check(result.getError()));
            return response;
        });
    }

    static PartitionWrite.Builder write(TopicPartition partition, String value) {
        return PartitionWrite.newBuilder()
                .setTarget(partition)
                .setRecords(RecordList.newBuilder()
                        .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8(value))));
    }

    /** Waits until no offset is pending, and returns the committed one or -1. */
    long stableOffset(String group, TopicPartition partition) {
        return retry(() -> {
            FetchedOffset fetched = offsets()
                    .fetchOffsets(FetchOffsetsRequest.newBuilder()
                            .setGroup(group)
                            .addPartitions(partition)
                            .setRequireStable(true)
                            .build())
                    .getOffsets(0);
            check(fetched.getError());
            return fetched.hasOffset() ? fetched.getOffset() : -1;
        });
    }

    TransactionalProducer end(TransactionalProducer transaction, boolean commit) {
        EndTransactionResponse response = retry(() -> service()
                .endTransaction(EndTransactionRequest.newBuilder()
                        .setTransaction(transaction)
                        .setOutcome(
                                commit
                                        ? TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                                        : TransactionOutcome.TRANSACTION_OUTCOME_ABORT)
                        .build()));
        return transaction.toBuilder()
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch())
                .build();
    }

    WriteTransactionResponse write(WriteTransactionRequest request) {
        return retry(() -> service().writeTransaction(request));
    }

    /** Waits until the partition has no open transaction, and returns its committed values. */
    List<String> readCommitted(TopicPartition partition) {
        return readCommitted(partition, 0);
    }

    List<String> readCommitted(TopicPartition partition, long fromOffset) {
        List<String> values = new ArrayList<>();
        long[] offset = {fromOffset};
        eventually(() -> {
            FetchedPartition fetched = FetchServiceGrpc.newBlockingStub(brokers.channel(via))
                    .withDeadlineAfter(20, TimeUnit.SECONDS)
                    .fetch(FetchRequest.newBuilder()
                            .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                            .setConsistency(FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE)
                            .addPartitions(FetchPartition.newBuilder()
                                    .setTarget(partition)
                                    .setOffset(offset[0]))
                            .build())
                    .getPartitions(0);
            check(fetched.getError());
            fetched.getData()
                    .getRecords()
                    .getRecordsList()
                    .forEach(record -> values.add(record.getValue().toStringUtf8()));
            offset[0] = fetched.getData().getNextOffset();
            return offset[0] == fetched.getData().getHighWatermark();
        });
        return values;
    }

    static void check(PartitionError error) {
        if (!error.getReason().isEmpty()) {
            throw GrpcErrors.toException(CommonMessages.toFailure(error));
        }
    }

    static ErrorReason reason(Runnable call) {
        return GrpcErrors.ofForwarded(assertThrows(StatusRuntimeException.class, call::run), 0)
                .reason();
    }

    static <T> T retry(Callable<T> call) {
        List<T> result = new ArrayList<>();
        eventually(() -> result.add(call.call()));
        return result.getFirst();
    }

    static void eventually(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .ignoreExceptionsMatching(TransactionCalls::isRetriable)
                .until(condition);
    }

    /** A broker may not know a topic that another one has just created. */
    private static boolean isRetriable(Throwable error) {
        if (!(error instanceof StatusRuntimeException)) {
            return false;
        }
        ErrorReason reason = GrpcErrors.ofForwarded(error, 0).reason();
        return reason.isRetriable() || reason == ErrorReason.UNKNOWN_TOPIC;
    }
}
