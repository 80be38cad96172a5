package dev.balsa.kafka.share;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.queue.leader.QueueAck;
import java.util.ArrayList;
import java.util.List;

/** Turns the acknowledgement batches of one partition into ranges of one type each. */
final class AcknowledgementBatches {
    /** By Kafka's code. 0 is a gap, an acquired offset without a record; no response has one. */
    private static final List<QueueAck.Type> TYPES = List.of(
            QueueAck.Type.ACCEPT,
            QueueAck.Type.ACCEPT,
            QueueAck.Type.RELEASE,
            QueueAck.Type.REJECT,
            QueueAck.Type.RENEW);

    /** @param types one for all offsets, or one for each */
    record Batch(long firstOffset, long lastOffset, List<Byte> types) {}

    private AcknowledgementBatches() {}

    /** @param mayRenew whether the request has set IsRenewAck */
    static Result<List<QueueAck>> decode(List<Batch> batches, boolean mayRenew) {
        List<QueueAck> acks = new ArrayList<>();
        long nextOffset = 0;
        for (Batch batch : batches) {
            List<Byte> types = batch.types();
            if (batch.firstOffset() < nextOffset
                    || batch.lastOffset() < batch.firstOffset()
                    || batch.lastOffset() == Long.MAX_VALUE) {
                return invalid("acknowledgement batches must have ascending offsets and must not overlap");
            }
            if (types.size() != 1 && types.size() != batch.lastOffset() - batch.firstOffset() + 1) {
                return invalid("an acknowledgement batch needs one type, or one for each offset");
            }
            nextOffset = batch.firstOffset();
            for (int i = 0; i < types.size(); i++) {
                byte type = types.get(i);
                if (type < 0 || type >= TYPES.size() || (TYPES.get(type) == QueueAck.Type.RENEW && !mayRenew)) {
                    return invalid("the acknowledgement type is " + type + "; use 0 to 3, or 4 with IsRenewAck");
                }
                boolean isLast = i == types.size() - 1;
                if (isLast || types.get(i + 1) != type) {
                    long lastOffset = isLast ? batch.lastOffset() : batch.firstOffset() + i;
                    acks.add(QueueAck.byHolder(nextOffset, lastOffset, TYPES.get(type)));
                    nextOffset = lastOffset + 1;
                }
            }
        }
        return new Result.Ok<>(acks);
    }

    private static Result<List<QueueAck>> invalid(String message) {
        return new Result.Failed<>(Failures.invalid(message));
    }
}
