package dev.balsa.mirror;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.mirror.Source.SourceRecord;
import dev.balsa.proto.v1.TimestampType;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares the records of one partition on both sides, in the order of their offsets. Each side compacts by itself, so
 * a record that only one has is no difference if it is a tombstone, or if a later record has its key.
 */
final class RecordDiff {
    /** About 20 MB. */
    static final int MAX_KEYS = 250_000;

    private final boolean isCompacted;
    private final long endOffset;

    /** By the hash of its key, the offset of a record that nothing has superseded yet. */
    private final Map<Long, Long> onlyAtSource = new HashMap<>();

    private final Map<Long, Long> onlyInCopy = new HashMap<>();
    private boolean hasCheckedKeys = true;
    private long equalRecords;
    private @Nullable String conflict;

    /** @param endOffset records from here on are not compared, but supersede earlier ones */
    RecordDiff(boolean isCompacted, long endOffset) {
        this.isCompacted = isCompacted;
        this.endOffset = endOffset;
    }

    static SourceRecord decode(dev.balsa.proto.v1.Record record) {
        List<BatchRecord.Header> headers = record.getHeadersList().stream()
                .map(header -> new BatchRecord.Header(
                        header.getKey(),
                        header.getNullValue() ? null : header.getValue().asReadOnlyByteBuffer()))
                .toList();
        ByteBuffer key = record.getHasKey() ? record.getKey().asReadOnlyByteBuffer() : null;
        ByteBuffer value = record.getNullValue() ? null : record.getValue().asReadOnlyByteBuffer();
        return new SourceRecord(
                new BatchRecord(record.getOffset(), record.getTimestampMs(), key, value, headers),
                record.getTimestampType() == TimestampType.TIMESTAMP_TYPE_LOG_APPEND_TIME);
    }

    /** Removes and compares the records before an offset. Both queues must have all of those. */
    void compare(Deque<SourceRecord> source, Deque<SourceRecord> copy, long beforeOffset) {
        while (conflict == null && Math.min(firstOffset(source), firstOffset(copy)) < beforeOffset) {
            if (firstOffset(source) < firstOffset(copy)) {
                onSingle(source.remove().record(), onlyAtSource, "source");
            } else if (firstOffset(copy) < firstOffset(source)) {
                onSingle(copy.remove().record(), onlyInCopy, "copy");
            } else {
                onPair(source.remove(), copy.remove());
            }
        }
    }

    private static long firstOffset(Deque<SourceRecord> records) {
        return records.isEmpty() ? Long.MAX_VALUE : records.element().record().offset();
    }

    private void onPair(SourceRecord source, SourceRecord copy) {
        supersede(source.record());
        long offset = source.record().offset();
        if (offset < endOffset && source.equals(copy)) {
            equalRecords++;
        } else if (offset < endOffset) {
            conflict = "the logs have diverged: the records at offset " + offset + " differ";
        }
    }

    private void onSingle(BatchRecord record, Map<Long, Long> singles, String side) {
        supersede(record);
        if (record.offset() >= endOffset) {
            return;
        }
        if (!isCompacted) {
            conflict = onlyOn(side, record.offset());
        } else if (record.key() != null && record.value() != null) {
            if (openKeys() < MAX_KEYS) {
                singles.put(hash(record.key()), record.offset());
            } else {
                hasCheckedKeys = false;
            }
        }
    }

    private void supersede(BatchRecord record) {
        if (record.key() != null && openKeys() > 0) {
            long hash = hash(record.key());
            onlyAtSource.remove(hash);
            onlyInCopy.remove(hash);
        }
    }

    /** FNV-1a. A collision can hide a difference, but not invent one. */
    private static long hash(ByteBuffer key) {
        long hash = 0xcbf29ce484222325L;
        for (int i = key.position(); i < key.limit(); i++) {
            hash = (hash ^ (key.get(i) & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }

    private static String onlyOn(String side, long offset) {
        return "the logs have diverged: only the " + side + " has a record at offset " + offset;
    }

    /** Counts the records that are differences unless later ones supersede them. */
    int openKeys() {
        return onlyAtSource.size() + onlyInCopy.size();
    }

    /** Returns false if more than {@link #MAX_KEYS} were open at once. */
    boolean hasCheckedKeys() {
        return hasCheckedKeys;
    }

    long equalRecords() {
        return equalRecords;
    }

    /** Describes a difference that compaction cannot explain, or returns null. */
    @Nullable
    String conflict() {
        return conflict;
    }

    /** Describes a record that the copy lacks although nothing has superseded it, or returns null. */
    @Nullable
    String missingRecord() {
        return onlyAtSource.isEmpty() ? null : onlyOn("source", Collections.min(onlyAtSource.values()));
    }

    /** Describes any difference, provided that both logs were read to their ends, or returns null. */
    @Nullable
    String difference() {
        if (conflict != null) {
            return conflict;
        }
        return onlyInCopy.isEmpty()
                ? missingRecord()
                : "the source no longer has the key at offset " + Collections.min(onlyInCopy.values())
                        + ": the copy has missed its tombstone by lagging for more than delete.retention.ms, or the logs have diverged";
    }
}
