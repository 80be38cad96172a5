package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.Request;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.InitProducerResponse;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that creates a retry storm: it resends each batch, to all brokers or to one at a time, until
 * it is acknowledged, so duplicates arrive both concurrently and much later. The batch must appear in the log once.
 * Sequences are per partition, so it writes to only one. Abandoning a batch bumps the epoch, so that delayed copies
 * cannot be appended after later batches.
 */
final class StormSender extends RawClient {
    /** Interval between rounds. Copies from earlier rounds may still be in flight. */
    private static final long ROUND_MS = 150;

    private static final int MIN_ROUNDS = 40;
    private static final int MAX_ROUNDS = 60;
    private static final double BROADCAST_CHANCE = 0.75;

    private final TopicPartition partition;
    private @Nullable InitProducerResponse producer;
    private int epoch;
    private int sequence;

    StormSender(ClientProcess process, WorkloadContext context) {
        super(process, context);
        this.partition = context.partition(process.number());
    }

    /** Either the client or the broker may time out first. */
    @Override
    protected long timeoutMs() {
        return random.chance(0.5) ? RawProduce.TIMEOUT_MS : TIMEOUT_MS;
    }

    @Override
    public void act() {
        InitProducerResponse known = producer;
        if (known == null) {
            initProducer();
        } else {
            long[] values = context.nextValues(random.between(2, 3));
            new Storm(new ProducerStamp(known.getProducerId(), (short) epoch, sequence, false), values).round();
        }
    }

    private void initProducer() {
        call(
                ProduceServiceGrpc.getInitProducerMethod(),
                InitProducerRequest.getDefaultInstance(),
                response -> {
                    producer = response;
                    epoch = response.getProducerEpoch();
                    endIteration();
                },
                failure -> endIteration());
    }

    /** All copies of one batch. */
    private final class Storm {
        private final PendingOperation operation;
        private final ProduceRequest request;
        private final int records;
        private final int copiesPerRound = random.chance(BROADCAST_CHANCE) ? process.brokerCount() : 1;
        private int roundsLeft = random.between(MIN_ROUNDS, MAX_ROUNDS);
        private int inFlight;
        private boolean isAllDefinite = true;
        private boolean isDone;
        private String error = "no response";

        Storm(ProducerStamp stamp, long[] values) {
            this.operation = invoke(new Request.Send(partition.toString(), AckLevel.ALL, true, values));
            this.request = RawProduce.request(partition, stamp, values);
            this.records = values.length;
        }

        void round() {
            if (isDone) {
                return;
            }
            if (roundsLeft-- == 0) {
                abandon();
                return;
            }
            int first = random.between(0, process.brokerCount() - 1);
            for (int i = 0; i < copiesPerRound; i++) {
                inFlight++;
                call(
                        (first + i) % process.brokerCount(),
                        ProduceServiceGrpc.getProduceMethod(),
                        request,
                        response -> onResponse(response.getResults(0)),
                        this::onFailure);
            }
            process.schedule(ROUND_MS, this::round);
        }

        private void onResponse(PartitionWriteResult result) {
            if (!result.hasAppended()) {
                onFailure(FailedCall.of(result.getError()));
                return;
            }
            inFlight--;
            if (!isDone) {
                isDone = true;
                operation.succeeded(RawProduce.sent(result.getAppended()));
                sequence = ProducerStamp.sequenceAfter(sequence, records);
                endIteration();
            }
        }

        private void onFailure(FailedCall failure) {
            inFlight--;
            error = failure.reason();
            isAllDefinite &= failure.isDefinite();
        }

        private void abandon() {
            isDone = true;
            // A request still in flight may yet be written.
            operation.failed(new FailedCall(error, isAllDefinite && inFlight == 0));
            epoch++;
            sequence = 0;
            endIteration();
        }
    }
}
