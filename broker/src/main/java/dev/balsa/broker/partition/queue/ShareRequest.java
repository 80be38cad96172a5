package dev.balsa.broker.partition.queue;

import java.util.List;

/**
 * Acknowledgements for one queue in one partition, followed by an acquisition.
 *
 * @param holder the Kafka member, or empty if receipts identify the consumer
 * @param maxRecords the most to acquire; 0 only acknowledges
 * @param maxBytes limits the returned batches, except the first batch or record
 */
public record ShareRequest(long queueId, String holder, List<ShareAck> acks, int maxRecords, int maxBytes, Mode mode) {
    public enum Mode {
        /** May exceed {@code maxRecords} to end at a batch boundary. */
        WHOLE_BATCHES,
        /** Never exceeds {@code maxRecords}. */
        RECORD_LIMIT,
        /** Like {@link #RECORD_LIMIT}, but all batches are uncompressed, and {@code maxBytes} applies per record. */
        UNCOMPRESSED
    }

    public static ShareRequest acknowledge(long queueId, String holder, List<ShareAck> acks) {
        return new ShareRequest(queueId, holder, acks, 0, 0, Mode.RECORD_LIMIT);
    }
}
