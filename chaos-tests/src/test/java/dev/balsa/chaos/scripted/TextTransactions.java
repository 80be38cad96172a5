package dev.balsa.chaos.scripted;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedOffset;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.proto.v1.WriteTransactionResponse;
import java.util.List;

/** The transactional calls of the tests that write their requests as text. All of them retry. */
record TextTransactions(TextCalls calls) {
    TransactionalProducer init(String id, String instance) {
        InitTransactionsResponse response = calls.call(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                "transactional_id: '%s' transaction_timeout_ms: 600000 instance_id: '%s'".formatted(id, instance));
        return TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch())
                .build();
    }

    /** Writes the transaction's first record in this partition. */
    void produce(TransactionalProducer transaction, String value, TopicPartition target) {
        var _ = calls.untilAccepted(
                ProduceServiceGrpc.getProduceMethod(),
                "transactional_id: '%s' writes {%s producer {producer_id: %d producer_epoch: %d}}"
                        .formatted(
                                transaction.getTransactionalId(),
                                record(target, value),
                                transaction.getProducerId(),
                                transaction.getProducerEpoch()));
    }

    void commitOffset(TransactionalProducer transaction, String group, TopicPartition target, long offset) {
        var _ = calls.untilAccepted(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                "transaction {%s} group: '%s' offsets {target {%s} offset: %d}"
                        .formatted(text(transaction), group, text(target), offset));
    }

    /** Waits until no offset is pending, and returns the committed one or -1. */
    long stableOffset(String group, TopicPartition target) {
        FetchedOffset fetched = calls.untilAccepted(
                        OffsetServiceGrpc.getFetchOffsetsMethod(),
                        "group: '%s' partitions {%s} require_stable: true".formatted(group, text(target)))
                .getOffsets(0);
        return fetched.hasOffset() ? fetched.getOffset() : -1;
    }

    void commit(TransactionalProducer transaction) {
        var _ = calls.call(
                TransactionServiceGrpc.getEndTransactionMethod(),
                "transaction {%s} outcome: TRANSACTION_OUTCOME_COMMIT".formatted(text(transaction)));
    }

    WriteTransactionResponse write(String request) {
        return calls.call(TransactionServiceGrpc.getWriteTransactionMethod(), request);
    }

    /** Waits until the partition has no open transaction, and returns its committed values. */
    List<String> readCommitted(TopicPartition target) {
        String request = "isolation_level: ISOLATION_LEVEL_READ_COMMITTED consistency: FETCH_CONSISTENCY_LINEARIZABLE"
                + " partitions {target {" + text(target) + "}}";
        return calls.cluster().retry(() -> {
            var data = calls.untilAccepted(FetchServiceGrpc.getFetchMethod(), request)
                    .getPartitions(0)
                    .getData();
            assertEquals(data.getHighWatermark(), data.getNextOffset());
            return data.getRecords().getRecordsList().stream()
                    .map(record -> record.getValue().toStringUtf8())
                    .toList();
        });
    }

    /** Returns the fields of a write of one record. */
    static String record(TopicPartition target, String value) {
        return "target {%s} records {records {value: '%s'}}".formatted(text(target), value);
    }

    static String text(Message message) {
        return TextFormat.printer().printToString(message);
    }
}
