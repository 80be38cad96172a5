package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;

/** A non-idempotent producer that never retries. */
public final class RawSender extends RawClient {
    private static final int MAX_BATCH = 3;

    private final AckLevel acks;
    private int turn;

    public RawSender(ClientProcess process, WorkloadContext context, AckLevel acks) {
        super(process, context);
        this.acks = acks;
        this.turn = process.number();
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(turn++);
        long[] values = context.nextValues(random.between(1, MAX_BATCH));
        PendingOperation operation = invoke(new Request.Send(partition.toString(), acks, false, values));
        call(
                ProduceServiceGrpc.getProduceMethod(),
                RawProduce.request(partition, acks, values),
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (result.hasAppended()) {
                        operation.succeeded(RawProduce.sent(result.getAppended()));
                    } else {
                        switchBroker();
                        operation.failed(FailedCall.of(result.getError()));
                    }
                    endTurn();
                },
                failure -> {
                    operation.failed(failure);
                    endTurn();
                });
    }
}
