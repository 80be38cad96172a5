package dev.balsa.broker.queue.leader;

import java.util.List;
import java.util.function.LongConsumer;

/**
 * Acknowledgements for one queue in one partition, followed by an acquisition.
 *
 * @param maxRecords the most to acquire; 0 only acknowledges
 * @param maxBytes limits the returned batches, except the first batch or record
 */
public record QueueRequest(long queueId, Caller caller, List<QueueAck> acks, int maxRecords, int maxBytes, Mode mode) {
    /**
     * @param holder the Kafka member, or empty if receipts identify the consumer
     * @param principal whose share of the memory the queue uses; empty without authentication
     * @param isConcurrent whether the consumer holds other records meanwhile, and sends {@link QueueAck.Type#START}
     * @param defersLast whether the acquisition stops before a last delivery, with {@link QueueResult.Attempt#DEFERRED}
     * @param meter is told, on the event loop, about how many bytes the request adds to the log
     */
    public record Caller(
            String holder, String principal, boolean isConcurrent, boolean defersLast, LongConsumer meter) {
        /** A caller without a principal or a quota. */
        public static Caller of(String holder) {
            return new Caller(holder, "", false, false, _ -> {});
        }

        public Caller deferringLast() {
            return new Caller(holder, principal, isConcurrent, true, meter);
        }
    }

    public enum Mode {
        /** May exceed {@code maxRecords} to end at a batch boundary. */
        WHOLE_BATCHES,
        /** Never exceeds {@code maxRecords}. */
        RECORD_LIMIT,
        /** Like {@link #RECORD_LIMIT}, but all batches are uncompressed, and {@code maxBytes} applies per record. */
        UNCOMPRESSED
    }

    String holder() {
        return caller.holder();
    }

    public static QueueRequest acknowledge(long queueId, Caller caller, List<QueueAck> acks) {
        return new QueueRequest(queueId, caller, acks, 0, 0, Mode.RECORD_LIMIT);
    }
}
