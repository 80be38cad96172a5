package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.Appended;
import dev.balsa.proto.v1.CommitOffsetsRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.OffsetServiceGrpc;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Sends the requests of one transaction of a {@link RawClient} and records them in the history. */
final class RawTransaction {
    private static final int READ_BACK_RECORDS = 10;

    private final RawClient client;
    private final UnreliableCalls calls;
    private final TransactionalProducer producer;
    private final long number;
    private final Map<TopicPartition, Integer> sequences = new HashMap<>();
    private final Map<TopicPartition, Long> firstOffsets = new HashMap<>();
    private boolean hasFailed;

    RawTransaction(RawClient client, UnreliableCalls calls, TransactionalProducer producer) {
        this.client = client;
        this.calls = calls;
        this.producer = producer;
        this.number = client.context.values().getAndIncrement();
        client.context
                .history()
                .event(new HistoryEvent.Began(
                        client.process.number(), number, producer.getTransactionalId(), TransactionLoad.TIMEOUT_MS));
    }

    /** Whether a write or offset commit did not succeed, after which the transaction must not commit. */
    boolean hasFailed() {
        return hasFailed;
    }

    /** Writes to some partitions in one request. */
    void write(Runnable then) {
        List<TopicPartition> partitions = client.context.somePartitions(client.random, TransactionLoad.MAX_PARTITIONS);
        List<PendingOperation> operations = new ArrayList<>();
        calls.call(
                ProduceServiceGrpc.getProduceMethod(),
                produceRequest(partitions, operations),
                response -> response.getResultsList().stream()
                        .filter(PartitionWriteResult::hasError)
                        .map(PartitionWriteResult::getError),
                response -> {
                    for (int i = 0; i < operations.size(); i++) {
                        Appended appended = response.getResults(i).getAppended();
                        operations.get(i).succeeded(RawProduce.sent(appended));
                        firstOffsets.putIfAbsent(partitions.get(i), appended.getBaseOffset());
                        client.context.inputs().onAppended(partitions.get(i), appended.getLastOffset());
                    }
                    then.run();
                },
                failure -> {
                    hasFailed = true;
                    // The failure of one write says nothing about the others.
                    boolean isDefinite = failure.isDefinite() && operations.size() == 1;
                    operations.forEach(operation -> operation.failed(new FailedCall(failure.reason(), isDefinite)));
                    then.run();
                });
    }

    /**
     * Starts a write that races with the abort or arrives during a later transaction. The transaction must not commit
     * afterwards.
     */
    void writeLate() {
        List<PendingOperation> operations = new ArrayList<>();
        ProduceRequest request = produceRequest(
                client.context.somePartitions(client.random, TransactionLoad.MAX_PARTITIONS), operations);
        operations.forEach(operation -> operation.unknown(new FailedCall("the response is ignored", false)));
        hasFailed = true;
        Runnable delivery = () -> calls.sendAndForget(ProduceServiceGrpc.getProduceMethod(), request);
        if (client.random.chance(0.5)) {
            delivery.run();
        } else {
            calls.delay(delivery);
        }
    }

    /** Adds the invoked operations to {@code operations}, one per partition. */
    private ProduceRequest produceRequest(List<TopicPartition> partitions, List<PendingOperation> operations) {
        ProduceRequest.Builder request = ProduceRequest.newBuilder()
                .setTransactionalId(producer.getTransactionalId())
                .setAcks(RawProduce.wire(AckLevel.ALL))
                .setTimeoutMs(RawProduce.TIMEOUT_MS);
        for (TopicPartition partition : partitions) {
            long[] values = client.context.nextValues(client.random.between(1, 3));
            int sequence = sequences.merge(partition, values.length, Integer::sum) - values.length;
            request.addWrites(write(partition, sequence, values));
            operations.add(client.invoke(new Request.Send(partition.toString(), AckLevel.ALL, true, values, number)));
        }
        return request.build();
    }

    private PartitionWrite.Builder write(TopicPartition partition, int sequence, long[] values) {
        if (client.random.chance(0.5)) {
            return RawProduce.write(
                    partition,
                    new ProducerStamp(producer.getProducerId(), (short) producer.getProducerEpoch(), sequence, true),
                    values);
        }
        return RawProduce.write(partition, values)
                .setProducer(ProducerSequence.newBuilder()
                        .setProducerId(producer.getProducerId())
                        .setProducerEpoch(producer.getProducerEpoch())
                        .setBaseSequence(sequence));
    }

    /** Commits the group's next position in some partitions. */
    void sendOffsets(String group, Runnable then) {
        CommitOffsetsRequest.Builder request =
                CommitOffsetsRequest.newBuilder().setGroup(group).setTransaction(producer);
        Map<String, Long> offsets = new TreeMap<>();
        for (TopicPartition partition : client.context.somePartitions(client.random, TransactionLoad.MAX_PARTITIONS)) {
            client.context.inputs().next(group, partition).ifPresent(offset -> {
                request.addOffsetsBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset);
                offsets.put(partition.toString(), offset);
            });
        }
        if (offsets.isEmpty()) {
            then.run();
            return;
        }
        PendingOperation operation = client.invoke(new Request.SendOffsets(number, group, offsets));
        calls.call(
                OffsetServiceGrpc.getCommitOffsetsMethod(),
                request.build(),
                response -> response.getOffsetsList().stream()
                        .filter(offset -> offset.hasError())
                        .map(offset -> offset.getError()),
                response -> {
                    operation.succeeded(new Response.Done());
                    then.run();
                },
                failure -> {
                    hasFailed = true;
                    operation.failed(failure);
                    then.run();
                });
    }

    /** Reads with read_committed from just before the transaction's own records, which must not be returned. */
    void readBack(Runnable then) {
        TopicPartition partition = client.random.pick(client.context.partitions());
        Long firstOffset = firstOffsets.get(partition);
        if (firstOffset == null) {
            then.run();
            return;
        }
        long offset = Math.max(0, firstOffset - client.random.between(0, READ_BACK_RECORDS));
        client.context.history().event(new HistoryEvent.Sought(client.process.number(), partition.toString(), offset));
        client.poll(partition, offset, new Request.Poll(null, true, number), nextOffset -> then.run());
    }

    /** @param done receives the identity of the next transaction */
    void end(boolean commit, Consumer<TransactionalProducer> done, Consumer<FailedCall> failed) {
        PendingOperation operation = client.invoke(new Request.EndTransaction(number, commit));
        calls.call(
                TransactionServiceGrpc.getEndTransactionMethod(),
                endRequest(commit),
                response -> {
                    operation.succeeded(new Response.Done());
                    if (client.random.chance(0.1)) {
                        calls.delay(() -> contradict(!commit));
                    }
                    done.accept(producer.toBuilder()
                            .setProducerId(response.getProducerId())
                            .setProducerEpoch(response.getProducerEpoch())
                            .build());
                },
                failure -> {
                    operation.failed(failure);
                    failed.accept(failure);
                });
    }

    /** Requests the opposite outcome of a transaction that has ended, which must fail and change nothing. */
    private void contradict(boolean commit) {
        PendingOperation operation = client.invoke(new Request.EndTransaction(number, commit));
        client.call(
                TransactionServiceGrpc.getEndTransactionMethod(),
                endRequest(commit),
                response -> operation.succeeded(new Response.Done()),
                operation::failed);
    }

    private EndTransactionRequest endRequest(boolean commit) {
        return EndTransactionRequest.newBuilder()
                .setTransaction(producer)
                .setOutcome(
                        commit
                                ? TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                                : TransactionOutcome.TRANSACTION_OUTCOME_ABORT)
                .build();
    }
}
