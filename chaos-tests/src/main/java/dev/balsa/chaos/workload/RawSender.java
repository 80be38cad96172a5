package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceServiceGrpc;

/** A non-idempotent producer that never retries. */
final class RawSender extends RawClient {
    private static final int MAX_BATCH = 3;

    private final AckLevel acks;
    private final boolean waitsForPartition;
    private int iteration;

    RawSender(ClientProcess process, WorkloadContext context, AckLevel acks) {
        this(process, context, acks, false);
    }

    /** Creates a sender that moves on only after an acknowledgement, so that its rare visits measure recovery times. */
    static RawSender forIdlePartitions(ClientProcess process, WorkloadContext context) {
        return new RawSender(process, context, AckLevel.ALL, true);
    }

    private RawSender(ClientProcess process, WorkloadContext context, AckLevel acks, boolean waitsForPartition) {
        super(process, context);
        this.waitsForPartition = waitsForPartition;
        this.acks = acks;
        this.iteration = process.number();
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(iteration);
        iteration += waitsForPartition ? 0 : 1;
        long[] values = context.nextValues(random.between(1, MAX_BATCH));
        PendingOperation operation = invoke(new Request.Send(partition.toString(), acks, false, values));
        call(
                ProduceServiceGrpc.getProduceMethod(),
                RawProduce.request(partition, acks, values),
                response -> {
                    PartitionWriteResult result = response.getResults(0);
                    if (result.hasAppended()) {
                        iteration += waitsForPartition ? 1 : 0;
                        operation.succeeded(RawProduce.sent(result.getAppended()));
                    } else {
                        switchBroker();
                        operation.failed(FailedCall.of(result.getError()));
                    }
                    endIteration();
                },
                failure -> {
                    operation.failed(failure);
                    endIteration();
                });
    }
}
