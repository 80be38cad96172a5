package dev.balsa.broker.partition.produce;

import dev.balsa.broker.metadata.TimestampType;
import dev.balsa.broker.partition.producerstate.WrittenBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;

/** The log position and append time of a batch, as needed for the produce response. */
public record BatchLocation(long index, int term, long baseOffset, long lastOffset, long appendTimeMs) {
    static BatchLocation of(Entry entry) {
        return new BatchLocation(
                entry.index(),
                entry.term(),
                EntryFrame.baseOffset(entry),
                EntryFrame.nextOffset(entry) - 1,
                EntryFrame.appendTimeMs(entry));
    }

    static BatchLocation of(WrittenBatch batch) {
        return new BatchLocation(
                batch.index(), batch.term(), batch.baseOffset(), batch.lastOffset(), batch.appendTimeMs());
    }

    ProduceOutcome.Appended appended(
            TimestampType timestampType, long logStartOffset, Acks reached, boolean duplicate) {
        return new ProduceOutcome.Appended(
                baseOffset, lastOffset, appendTimeMs, timestampType, term, logStartOffset, reached, duplicate);
    }
}
