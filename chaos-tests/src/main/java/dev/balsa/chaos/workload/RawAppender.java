package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import org.jspecify.annotations.Nullable;

/**
 * Races with others for the end of the first partition. It sends two copies of each attempt and believes the first
 * conclusive response, so that copies of a rejected write meet the next one, which has the same sequence.
 */
final class RawAppender extends RawClient {
    private static final long ROUND_MS = 300;
    private static final int ROUNDS = 15;
    private static final int COPIES = 2;
    private static final double AHEAD_CHANCE = 0.1;

    private final TopicPartition partition;
    private ProducerSequence.@Nullable Builder producer;
    private long endOffset;

    RawAppender(ClientProcess process, WorkloadContext context) {
        super(process, context);
        this.partition = context.partition(0);
    }

    @Override
    public void act() {
        ProducerSequence.Builder known = producer;
        if (known != null) {
            // The first append usually only learns the end offset.
            new Append(known, () -> new Append(known, this::endIteration).round()).round();
            return;
        }
        call(
                ProduceServiceGrpc.getInitProducerMethod(),
                InitProducerRequest.getDefaultInstance(),
                response -> {
                    producer = ProducerSequence.newBuilder().setProducerId(response.getProducerId());
                    endIteration();
                },
                failure -> endIteration());
    }

    private final class Append {
        private final ProducerSequence.Builder sequence;
        private final Runnable afterMismatch;
        private final long expectedOffset = endOffset + (random.chance(AHEAD_CHANCE) ? 1 : 0);
        private final long[] values = context.nextValues(random.between(1, 2));
        private final PendingAppend operation =
                PendingAppend.invoke(context, process.number(), partition, values, expectedOffset);
        private final ProduceRequest request;
        private int roundsLeft = ROUNDS;
        private boolean isDone;
        private String error = "no response";

        Append(ProducerSequence.Builder sequence, Runnable afterMismatch) {
            this.sequence = sequence;
            this.afterMismatch = afterMismatch;
            this.request = RawProduce.request(
                    AckLevel.ALL,
                    RawProduce.write(partition, values).setProducer(sequence).setExpectedEndOffset(expectedOffset));
        }

        void round() {
            if (isDone) {
                return;
            }
            if (roundsLeft-- == 0) {
                isDone = true;
                operation.failed(new FailedCall(error, false));
                nextEpoch();
                endIteration();
                return;
            }
            for (int i = 0; i < COPIES; i++) {
                call(
                        random.between(0, process.brokerCount() - 1),
                        ProduceServiceGrpc.getProduceMethod(),
                        request,
                        response -> onResponse(response.getResults(0)),
                        failure -> error = failure.reason());
            }
            process.schedule(ROUND_MS, this::round);
        }

        private void onResponse(PartitionWriteResult result) {
            if (isDone) {
                return;
            }
            if (result.hasAppended()) {
                isDone = true;
                endOffset = result.getAppended().getLastOffset() + 1;
                sequence.setBaseSequence(sequence.getBaseSequence() + values.length);
                operation.succeeded(RawProduce.sent(result.getAppended()));
                endIteration();
            } else if (FailedCall.of(result.getError()).is(ErrorReason.END_OFFSET_MISMATCH)) {
                isDone = true;
                endOffset = Long.parseLong(result.getError().getMetadataOrThrow("end_offset"));
                // Another copy may succeed as long as the expected offset is free.
                boolean isFinal = endOffset >= expectedOffset;
                operation.mismatched(endOffset, isFinal);
                if (!isFinal) {
                    nextEpoch();
                }
                afterMismatch.run();
            } else {
                error = result.getError().getReason();
            }
        }

        private void nextEpoch() {
            sequence.setProducerEpoch(sequence.getProducerEpoch() + 1).setBaseSequence(0);
            if (sequence.getProducerEpoch() == Short.MAX_VALUE) {
                producer = null;
            }
        }
    }
}
