package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.proto.v1.TransactionOutcome;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.proto.v1.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates a compacted topic, then sets and deletes its keys. It draws them from a moving window, so that old keys keep
 * their final state and a lost tombstone is never covered up by a later write.
 */
final class KeyWriter extends RawClient {
    /** Marks the records of transactions, which a fetch does not. */
    static final RecordHeader TRANSACTIONAL =
            RecordHeader.newBuilder().setKey("txn").build();

    private static final int WINDOW_KEYS = 12;
    private static final int VALUES_PER_KEY = 40;
    private static final double TOMBSTONE_CHANCE = 0.3;
    private static final double ABORT_CHANCE = 0.4;

    private final CompactionLoad.Topic topic;
    private final boolean isTransactional;
    private boolean isCreated;
    private @Nullable TransactionalProducer producer;

    KeyWriter(ClientProcess process, CompactionLoad.Topic topic, boolean isTransactional) {
        super(process, topic.context());
        this.topic = topic;
        this.isTransactional = isTransactional;
    }

    @Override
    public void act() {
        TransactionalProducer current = producer;
        producer = null;
        if (!isCreated) {
            create();
        } else if (!isTransactional) {
            write();
        } else if (current == null) {
            init();
        } else {
            transact(current);
        }
    }

    private void create() {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(context.topic())
                .setPartitions(1)
                .setReplicationFactor(Math.min(3, process.brokerCount()))
                .putConfigs("cleanup.policy", "compact")
                .putConfigs("compression.type", "lz4")
                .putConfigs("max.compaction.lag.ms", "300")
                .putConfigs("delete.retention.ms", Long.toString(topic.deleteRetentionMs()))
                .build();
        call(
                TopicServiceGrpc.getCreateTopicMethod(),
                request,
                response -> {
                    isCreated = true;
                    endIteration();
                },
                failure -> {
                    isCreated = failure.is(ErrorReason.TOPIC_EXISTS);
                    endIteration();
                });
    }

    private void write() {
        List<KeyLedger.Write> batch = new ArrayList<>();
        produce(ProduceRequest.newBuilder(), nextWrite(batch), batch, baseOffset -> {
            onAcknowledged(batch, baseOffset);
            endIteration();
        });
    }

    /** A write that a rollback may lose keeps its unknown outcome. */
    private void onAcknowledged(List<KeyLedger.Write> batch, long baseOffset) {
        if (!context.rollbacks().isActive()) {
            topic.ledger().onAcknowledged(batch, baseOffset, process.nowMs());
        }
    }

    private void init() {
        String id = context.topic() + "-writer";
        InitTransactionsRequest request = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTransactionTimeoutMs(TransactionLoad.TIMEOUT_MS)
                .setInstanceId(new UUID(random.nextLong(), random.nextLong()).toString())
                .build();
        call(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                request,
                response -> continueAs(id, response.getProducerId(), response.getProducerEpoch()),
                failure -> endIteration());
    }

    private void continueAs(String id, long producerId, int epoch) {
        producer = TransactionalProducer.newBuilder()
                .setTransactionalId(id)
                .setProducerId(producerId)
                .setProducerEpoch(epoch)
                .build();
        endIteration();
    }

    private void transact(TransactionalProducer current) {
        List<KeyLedger.Write> batch = new ArrayList<>();
        PartitionWrite.Builder write = nextWrite(batch)
                .setProducer(ProducerSequence.newBuilder()
                        .setProducerId(current.getProducerId())
                        .setProducerEpoch(current.getProducerEpoch()));
        boolean commits = !random.chance(ABORT_CHANCE);
        if (!commits) {
            topic.ledger().onRejected(batch);
        }
        EndTransactionRequest end = EndTransactionRequest.newBuilder()
                .setTransaction(current)
                .setOutcome(
                        commits
                                ? TransactionOutcome.TRANSACTION_OUTCOME_COMMIT
                                : TransactionOutcome.TRANSACTION_OUTCOME_ABORT)
                .build();
        String id = current.getTransactionalId();
        produce(
                ProduceRequest.newBuilder().setTransactionalId(id),
                write,
                batch,
                baseOffset -> call(
                        TransactionServiceGrpc.getEndTransactionMethod(),
                        end,
                        response -> {
                            if (commits) {
                                onAcknowledged(batch, baseOffset);
                            }
                            continueAs(id, response.getProducerId(), response.getProducerEpoch());
                        },
                        failure -> endIteration()));
    }

    private PartitionWrite.Builder nextWrite(List<KeyLedger.Write> batch) {
        RecordList.Builder records = RecordList.newBuilder();
        for (long value : context.nextValues(random.between(1, 5))) {
            String key = "k" + (value / VALUES_PER_KEY + random.between(0, WINDOW_KEYS));
            boolean deletes = random.chance(TOMBSTONE_CHANCE);
            Record.Builder record = Record.newBuilder().setHasKey(true).setKey(ByteString.copyFromUtf8(key));
            if (isTransactional) {
                record.addHeaders(TRANSACTIONAL);
            }
            records.addRecords(
                    deletes
                            ? record.setNullValue(true)
                            : record.setValue(ByteString.copyFrom(RecordValue.encode(value))));
            batch.add(topic.ledger().onInvoked(key, deletes ? KeyLedger.TOMBSTONE : value, process.nowMs()));
        }
        return PartitionWrite.newBuilder()
                .setTarget(RawProduce.wire(topic.partition()))
                .setRecords(records);
    }

    /**
     * Ends the iteration on a failure. The history records only that a write happened, since the ledger has the
     * details.
     */
    private void produce(
            ProduceRequest.Builder request,
            PartitionWrite.Builder write,
            List<KeyLedger.Write> batch,
            LongConsumer written) {
        PendingOperation operation = invoke(new Request.Admin("write keys of " + topic.partition()));
        Consumer<FailedCall> failed = failure -> {
            if (failure.isDefinite() || isTransactional) {
                topic.ledger().onRejected(batch);
            }
            operation.failed(failure);
            endIteration();
        };
        call(
                ProduceServiceGrpc.getProduceMethod(),
                request.setAcks(RawProduce.wire(AckLevel.ALL))
                        .setTimeoutMs(RawProduce.TIMEOUT_MS)
                        .addWrites(write)
                        .build(),
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (result.hasError()) {
                        switchBroker();
                        failed.accept(FailedCall.of(result.getError()));
                    } else {
                        operation.succeeded(new Response.Done());
                        written.accept(result.getAppended().getBaseOffset());
                    }
                },
                failed);
    }
}
