package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.grpc.protocol.GrpcErrors;
import dev.balsa.chaos.simulated.ScriptedCluster;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.DescribeTransactionRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchOffsetsRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.OffsetCommit;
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
import dev.balsa.proto.v1.TransactionDescription;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionRequest;
import dev.balsa.proto.v1.WriteTransactionResponse;
import io.grpc.Channel;
import java.util.List;
import java.util.function.Supplier;

/** A transactional client without a library. It retries the way that {@code transaction.proto} prescribes. */
record TransactionalClient(ScriptedCluster cluster, int via) {
    /** No transaction times out during a scenario, unless it asks for a shorter timeout. */
    private static final int TIMEOUT_MS = 600_000;

    private Channel channel() {
        return cluster.via(via).channel();
    }

    TransactionServiceGrpc.TransactionServiceBlockingStub service() {
        return TransactionServiceGrpc.newBlockingStub(channel());
    }

    private OffsetServiceGrpc.OffsetServiceBlockingStub offsets() {
        return OffsetServiceGrpc.newBlockingStub(channel());
    }

    TransactionalProducer init(String id) {
        return init(id, TIMEOUT_MS);
    }

    TransactionalProducer init(String id, int timeoutMs) {
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(timeoutMs)
                .setInstanceId("started-at-" + cluster.elapsed().toNanos())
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
            ProduceResponse response =
                    ProduceServiceGrpc.newBlockingStub(channel()).produce(request.build());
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

    void commitOffset(TransactionalProducer transaction, String group, TopicPartition partition, long offset) {
        retry(() -> offsets()
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setTransaction(transaction)
                        .setGroup(group)
                        .addOffsets(
                                OffsetCommit.newBuilder().setTarget(partition).setOffset(offset))
                        .build()));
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

    TransactionDescription describe(String id) {
        return retry(() -> service()
                        .describeTransaction(DescribeTransactionRequest.newBuilder()
                                .setTransactionalId(id)
                                .build()))
                .getTransaction();
    }

    /** Waits until the partition has no open transaction, and returns its committed values. */
    List<String> readCommitted(TopicPartition partition) {
        return readCommitted(partition, 0);
    }

    List<String> readCommitted(TopicPartition partition, long fromOffset) {
        FetchedData data = retry(() -> {
            FetchedData fetched = fetch(partition, fromOffset);
            assertEquals(fetched.getHighWatermark(), fetched.getNextOffset(), "A transaction is still open");
            return fetched;
        });
        return data.getRecords().getRecordsList().stream()
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    /** Fetches with {@code read_committed}. */
    FetchedData fetch(TopicPartition partition, long offset) {
        FetchRequest request = FetchRequest.newBuilder()
                .setIsolationLevel(IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED)
                .setConsistency(FetchConsistency.FETCH_CONSISTENCY_LINEARIZABLE)
                .addPartitions(FetchPartition.newBuilder().setTarget(partition).setOffset(offset))
                .build();
        return retry(() -> {
            FetchedPartition fetched =
                    FetchServiceGrpc.newBlockingStub(channel()).fetch(request).getPartitions(0);
            check(fetched.getError());
            return fetched.getData();
        });
    }

    <T> T retry(Supplier<T> request) {
        return Retries.whileRetriable(cluster, request);
    }

    private static void check(PartitionError error) {
        if (!error.getReason().isEmpty()) {
            throw GrpcErrors.toException(CommonMessages.toFailure(error));
        }
    }
}
