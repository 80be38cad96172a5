package dev.balsa.chaos.simulated;

import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.DescribeProducersRequest;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import org.jspecify.annotations.Nullable;

/** An idempotent producer that continues its sequence, or repeats its last batch, after any idle time. */
final class ExpiringProducer extends ExpiringClient {
    private final ExpiringRecords records;
    private final ProducerSequence.Builder next = ProducerSequence.newBuilder().setProducerId(-1);

    /** The latest acknowledged batch of the epoch. */
    private ExpiringRecords.@Nullable Batch last;

    ExpiringProducer(ClientProcess process, WorkloadContext context, ExpiryOracle expiry, ExpiringRecords records) {
        super(process, context, expiry);
        this.records = records;
    }

    @Override
    void round() {
        if (next.getProducerId() < 0) {
            ask(ProduceServiceGrpc.getInitProducerMethod(), InitProducerRequest.getDefaultInstance(), response -> {
                next.setProducerId(response.getProducerId());
                round();
            });
        } else if (last != null && random.chance(0.4)) {
            send(last);
        } else {
            ExpiringRecords.Batch batch = records.newBatch(next.build(), random.between(1, 3), null);
            next.setBaseSequence(next.getBaseSequence() + batch.size());
            send(batch);
        }
    }

    private void send(ExpiringRecords.Batch batch) {
        produce(
                batch.request(),
                appended -> {
                    records.onAcknowledged(batch, appended.getBaseOffset());
                    last = batch;
                    nextRound(expiry.options().producerMs());
                },
                on(this::onForgotten, ErrorReason.UNKNOWN_PRODUCER, ErrorReason.OUT_OF_ORDER_SEQUENCE));
    }

    private void onForgotten() {
        expiry.onProducerExpired(
                "Producer " + next.getProducerId() + " is unknown", last == null ? process.nowMs() : last.invokedMs());
        last = null;
        next.setProducerEpoch(next.getProducerEpoch() + 1).setBaseSequence(0);
        nextRound(0);
    }

    /** Waits for all producers of the partition, including the transactional ones. */
    @Override
    void awaitExpiry() {
        ask(
                TransactionServiceGrpc.getDescribeProducersMethod(),
                DescribeProducersRequest.newBuilder().setTarget(target).build(),
                response -> {
                    if (response.getProducersCount() == 0) {
                        resume();
                    }
                });
    }

    private void resume() {
        next.setBaseSequence(Math.max(1, next.getBaseSequence()));
        produce(
                records.newBatch(next.build(), 1, null).request(),
                _ -> {
                    throw Invariant.STATE_EXPIRY.violation(
                            "The expired producer " + next.getProducerId() + " continued its sequence");
                },
                on(this::onExpired, ErrorReason.UNKNOWN_PRODUCER));
    }
}
