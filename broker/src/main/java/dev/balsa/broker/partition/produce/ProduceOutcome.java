package dev.balsa.broker.partition.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.TimestampType;

/** The result of a produce. */
public sealed interface ProduceOutcome {
    /**
     * @param baseOffset -1 with {@link Acks#NONE}, as is {@code lastOffset}
     * @param timestampType LogAppendTime if {@code appendTimeMs} has replaced the timestamps of the records
     * @param reached the durability reached so far
     * @param duplicate whether this was a retry; offsets and time are then those of the original
     */
    record Appended(
            long baseOffset,
            long lastOffset,
            long appendTimeMs,
            TimestampType timestampType,
            int leaderEpoch,
            long logStartOffset,
            Acks reached,
            boolean duplicate)
            implements ProduceOutcome {}

    /** The batch may still have been written, unless the failure rules that out. */
    record Rejected(Failure failure) implements ProduceOutcome {}
}
