package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.Delivery;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The deliveries that the consumers of one queue have seen. Thread-safe. */
final class QueueLedger {
    private final QueueSpec queue;
    private final List<QueueAttempt> attempts = new ArrayList<>();

    private final List<DeliveryRules.Period> sessionLosses = new ArrayList<>();

    /** The deliveries to share sessions whose locks a new leader would end, by partition. */
    private final Map<Integer, List<QueueAttempt>> sessionLocks = new HashMap<>();

    private final Map<Integer, Long> electedMs = new HashMap<>();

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

    /** Reports a lock that ends with the term of the partition's leader. */
    synchronized void onSessionLock(QueueAttempt attempt) {
        int partition = attempt.position().partition();
        if (electedMs.getOrDefault(partition, -1L) >= attempt.invokedMs) {
            attempt.mayUnlockFrom(attempt.invokedMs);
        } else {
            sessionLocks.computeIfAbsent(partition, _ -> new ArrayList<>()).add(attempt);
        }
    }

    synchronized void onElected(int partition, long nowMs) {
        electedMs.put(partition, nowMs);
        sessionLocks.getOrDefault(partition, List.of()).forEach(attempt -> attempt.mayUnlockFrom(nowMs));
        sessionLocks.remove(partition);
    }

    /** Reports the period in which a share session may have locked records that its consumer never saw. */
    synchronized void onSessionLost(long fromMs, long toMs) {
        sessionLosses.add(new DeliveryRules.Period(fromMs, toMs));
    }

    synchronized List<DeliveryRules.Period> sessionLosses() {
        return List.copyOf(sessionLosses);
    }

    synchronized List<QueueAttempt> attempts() {
        return List.copyOf(attempts);
    }
}
