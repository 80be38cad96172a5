package dev.balsa.broker.metadata;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;

/**
 * A limit on the size of a record batch, and what imposes it.
 *
 * @param brokerId the broker whose memory imposes the limit; -1 for the one that responds, and for other causes
 */
public record BatchLimit(int maxBytes, Cause cause, int brokerId) {
    /** A batch above this size counts as large. */
    public static final int MAX_REGULAR_BYTES = 8 << 20;

    public static final BatchLimit HIGHEST = new BatchLimit(RecordBatch.MAX_BYTES, Cause.FORMAT, -1);

    /** Every broker takes the batches that a topic allows by default. */
    private static final int MIN_BROKER_BYTES = 1 << 20;

    private static final int BATCHES_PER_DIRECT_MEMORY = 4;

    public enum Cause {
        TOPIC,
        MEMORY,
        FORMAT
    }

    public static BatchLimit ofTopic(int maxBytes) {
        return new BatchLimit(maxBytes, Cause.TOPIC, -1);
    }

    public static BatchLimit ofMemory(int brokerId, int maxBytes) {
        return HIGHEST.min(new BatchLimit(maxBytes, Cause.MEMORY, brokerId));
    }

    /** Returns the largest batch for a broker with this memory. */
    public static int bytesFor(HeapBudget heap, long directBytes) {
        return Math.clamp(
                Math.min(heap.maxBatchBytes(), directBytes / BATCHES_PER_DIRECT_MEMORY),
                MIN_BROKER_BYTES,
                RecordBatch.MAX_BYTES);
    }

    /** Returns the lower limit, or this one if they are equal. */
    public BatchLimit min(BatchLimit other) {
        return other.maxBytes < maxBytes ? other : this;
    }

    /** Returns the error for a batch above the limit. */
    public Failure exceededBy(long sizeBytes) {
        return exceededBy("", sizeBytes);
    }

    /** @param prefix begins the message */
    public Failure exceededBy(String prefix, long sizeBytes) {
        return Failure.of(ErrorReason.RECORD_TOO_LARGE, prefix + describe(sizeBytes))
                .with("max_message_bytes", Integer.toString(maxBytes));
    }

    /** Names the cause and the remedy for a batch above the limit. */
    public String describe(long sizeBytes) {
        long sizeMib = Math.ceilDiv(sizeBytes, 1 << 20);
        return "a batch of " + sizeBytes + " bytes exceeds "
                + switch (sizeBytes > RecordBatch.MAX_BYTES ? Cause.FORMAT : cause) {
                    case TOPIC ->
                        "the topic's limit of " + maxBytes
                                + " bytes; send smaller batches or raise the topic option max.message.bytes";
                    case MEMORY ->
                        "the " + maxBytes + " bytes that the heap and direct memory of "
                                + (brokerId < 0 ? "this broker" : "broker " + brokerId)
                                + " allow; restart it with at least -Xmx" + HeapBudget.HEAP_PER_BATCH * sizeMib
                                + "m -XX:MaxDirectMemorySize="
                                + BATCHES_PER_DIRECT_MEMORY * (RecordBatch.MAX_BYTES >> 20)
                                + "m in BALSA_JAVA_OPTS, or in its jvm.options if balsa up starts it";

                    case FORMAT ->
                        "the " + RecordBatch.MAX_BYTES + " bytes that Balsa supports; send smaller batches or records";
                };
    }
}
