package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.Delivery;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The deliveries that the consumers of one queue have seen. Thread-safe. */
final class QueueLedger {
    private final QueueSpec queue;
    private final List<QueueAttempt> attempts = new ArrayList<>();

    QueueLedger(QueueSpec queue) {
        this.queue = queue;
    }

    QueueSpec queue() {
        return queue;
    }

    /** @param invokedMs a time before the record was locked */
    synchronized QueueAttempt onDelivered(Delivery delivery, long invokedMs, long nowMs) {
        attempts.add(new QueueAttempt(delivery, invokedMs, nowMs));
        return attempts.getLast();
    }

    /** Reports a record that a client library has locked at any time since {@code startedMs}. */
    QueueAttempt onPrefetched(
            QueueAttempt.Position position, byte @Nullable [] key, byte @Nullable [] value, int count, long startedMs) {
        Delivery.Builder delivery =
                Delivery.newBuilder().setPartition(position.partition()).setDeliveryCount(count);
        delivery.getRecordBuilder()
                .setOffset(position.offset())
                .setHasKey(key != null)
                .setKey(key == null ? ByteString.EMPTY : ByteString.copyFrom(key))
                .setNullValue(value == null)
                .setValue(value == null ? ByteString.EMPTY : ByteString.copyFrom(value));
        return onDelivered(delivery.build(), startedMs, RealProcess.clockMs());
    }

    synchronized List<QueueAttempt> attempts() {
        return List.copyOf(attempts);
    }
}
