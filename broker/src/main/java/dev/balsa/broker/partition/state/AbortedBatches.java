package dev.balsa.broker.partition.state;

import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.FileBatch;
import dev.balsa.log.entry.StoredEntry;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Tells which batches within an offset range belong to aborted transactions. Not modified once it is handed out. */
public final class AbortedBatches {
    public static final AbortedBatches NONE = new AbortedBatches();

    /** End offset by first offset, by producer id. */
    private final Map<Long, NavigableMap<Long, Long>> ranges = new HashMap<>();

    AbortedBatches() {}

    void add(AbortedRange range) {
        ranges.computeIfAbsent(range.producerId(), _ -> new TreeMap<>()).put(range.firstOffset(), range.endOffset());
    }

    /** @param entry a data entry that overlaps the offset range, or one of the compacted prefix */
    public boolean contains(StoredEntry entry) {
        if (entry.header().isAborted()) {
            return true;
        }
        if (ranges.isEmpty()) {
            return false;
        }
        FileBatch inFile = entry.inFile();
        if (inFile != null) {
            long producerId = inFile.transactionalProducerId();
            return producerId >= 0 && contains(producerId, entry.header().baseOffset());
        }
        try {
            RecordBatch batch = RecordBatch.of(entry.payload());
            return batch.isTransactional() && contains(batch.producerId(), batch.baseOffset());
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch", e);
        }
    }

    boolean contains(long producerId, long offset) {
        NavigableMap<Long, Long> ofProducer = ranges.get(producerId);
        Map.Entry<Long, Long> range = ofProducer == null ? null : ofProducer.floorEntry(offset);
        return range != null && offset < range.getValue();
    }
}
