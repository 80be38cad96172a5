package dev.balsa.chaos.workload;

import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import dev.balsa.simulation.engine.Randomness;

/** A producer that begins its next transaction as soon as it has ended one. */
final class LongTransactions {
    /** Half of it exceeds the time after which a mirror reports a partition as waiting. */
    static final long LENGTH_MS = 7_000;

    private final Site site;
    private final TopicPartition partition;
    private final Randomness random;
    private final TransactionalProducer.Builder producer;
    private long endsAtMs;

    /** Begins the first transaction. */
    LongTransactions(Site site, TopicPartition partition, long firstLengthMs, Randomness random) {
        this.site = site;
        this.partition = partition;
        this.random = random;
        this.endsAtMs = site.nowMs() + firstLengthMs;
        String id = partition + "-job-" + endsAtMs;
        var request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setInstanceId(id)
                .setTransactionTimeoutMs(600_000);
        var response =
                site.retry(() -> site.client.call(TransactionServiceGrpc.getInitTransactionsMethod(), request.build()));
        this.producer = TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(response.getProducerId())
                .setProducerEpoch(response.getProducerEpoch());
        begin();
    }

    void step() {
        if (site.nowMs() >= endsAtMs) {
            end();
            begin();
            endsAtMs += LENGTH_MS;
        }
    }

    private void begin() {
        var request = ProduceRequest.newBuilder().setTransactionalId(producer.getTransactionalId());
        var write = request.addWritesBuilder().setTarget(RawProduce.wire(partition));
        write.getProducerBuilder()
                .setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch());
        write.getRecordsBuilder().addRecords(ModelLog.record(null, site + "-" + site.nowMs()));
        var _ = site.retry(() -> {
            var result = site.client
                    .call(ProduceServiceGrpc.getProduceMethod(), request.build())
                    .getResults(0);
            if (!result.hasAppended()) {
                throw BalsaSource.unavailable(result);
            }
            return result;
        });
    }

    void end() {
        var request = EndTransactionRequest.newBuilder()
                .setTransaction(producer)
                .setOutcome(
                        random.chance(0.7)
                                ? TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                                : TransactionOutcome.TRANSACTION_OUTCOME_ABORT);
        var next =
                site.retry(() -> site.client.call(TransactionServiceGrpc.getEndTransactionMethod(), request.build()));
        producer.setProducerId(next.getProducerId()).setProducerEpoch(next.getProducerEpoch());
    }
}
