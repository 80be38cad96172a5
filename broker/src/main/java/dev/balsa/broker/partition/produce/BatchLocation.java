package dev.balsa.broker.partition.produce;

import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.state.WrittenBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;

/**
 * The log position and append time of a batch, as needed for the produce response.
 *
 * @param timestampMs the timestamp of its records, if the topic uses LogAppendTime
 */
public record BatchLocation(
        long index, int term, long baseOffset, long lastOffset, long appendTimeMs, long timestampMs) {
    static BatchLocation of(Entry entry) {
        return new BatchLocation(
                entry.index(),
                entry.term(),
                EntryFrame.baseOffset(entry),
                EntryFrame.nextOffset(entry) - 1,
                EntryFrame.appendTimeMs(entry),
                EntryFrame.maxTimestampMs(entry));
    }

    static BatchLocation of(WrittenBatch batch) {
        return new BatchLocation(
                batch.index(),
                batch.term(),
                batch.baseOffset(),
                batch.lastOffset(),
                batch.appendTimeMs(),
                batch.appendTimeMs());
    }

    ProduceOutcome.Appended appended(
            TimestampType timestampType, long logStartOffset, Acks reached, boolean duplicate) {
        long timeMs = timestampType == TimestampType.LOG_APPEND_TIME ? timestampMs : appendTimeMs;
        return new ProduceOutcome.Appended(
                baseOffset, lastOffset, timeMs, timestampType, term, logStartOffset, reached, duplicate);
    }
}
