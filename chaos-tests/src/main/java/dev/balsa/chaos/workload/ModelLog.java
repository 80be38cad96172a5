package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.mirror.Source;
import dev.balsa.proto.v1.Record;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A partition that behaves like Kafka's. It also remembers the records that it has removed, for the checks. */
public final class ModelLog {
    private final NavigableMap<Long, Record> written = new TreeMap<>();
    private final Set<Long> aborted = new HashSet<>();
    private final Set<Long> compacted = new HashSet<>();

    /** By producer id, the offsets of its open transaction, oldest transaction first. */
    private final SequencedMap<Long, List<Long>> open = new LinkedHashMap<>();

    /** Each leader epoch by its first offset. */
    private final NavigableMap<Long, Integer> epochs = new TreeMap<>(Map.of(0L, 0));

    private long startOffset;
    private long endOffset;
    private int epoch;
    private boolean isStalled;

    /** Returns a record with a fixed create time. */
    public static Record.Builder record(@Nullable String key, @Nullable String value) {
        return Record.newBuilder()
                .setHasKey(key != null)
                .setKey(ByteString.copyFromUtf8(Objects.requireNonNullElse(key, "")))
                .setNullValue(value == null)
                .setValue(ByteString.copyFromUtf8(Objects.requireNonNullElse(value, "")))
                .setTimestampMs(1_600_000_000_000L);
    }

    public void append(Record.Builder record) {
        written.put(endOffset, record.setOffset(endOffset).build());
        endOffset++;
    }

    public void appendInTransaction(long producerId, Record.Builder record) {
        open.computeIfAbsent(producerId, _ -> new ArrayList<>()).add(endOffset);
        append(record);
    }

    /** Writes a marker, which takes an offset even if the transaction has no record here. */
    public void endTransaction(long producerId, boolean commits) {
        List<Long> offsets = open.remove(producerId);
        if (offsets != null && !commits) {
            aborted.addAll(offsets);
        }
        endOffset++;
    }

    /** Adds offsets whose records are already gone. */
    public void skip(long offsets) {
        endOffset += offsets;
    }

    /** Moves the log start, at most to the last stable offset. */
    public void deleteBefore(long offset) {
        startOffset = Math.clamp(offset, startOffset, stableOffset());
    }

    /** Removes the superseded records, and the tombstones below this offset. */
    public void compact(long tombstonesBeforeOffset) {
        Set<ByteString> keys = new HashSet<>();
        for (Record record : committed(0, endOffset).reversed()) {
            if (!keys.add(record.getKey()) || (record.getNullValue() && record.getOffset() < tombstonesBeforeOffset)) {
                compacted.add(record.getOffset());
            }
        }
    }

    /** Elects a leader whose log ends at this offset. The election is unclean if that is below the current end. */
    public void elect(long newEndOffset) {
        endOffset = newEndOffset;
        written.tailMap(endOffset).clear();
        aborted.removeIf(offset -> offset >= endOffset);
        compacted.removeIf(offset -> offset >= endOffset);
        epochs.tailMap(endOffset).clear();
        epoch += 2;
        epochs.put(endOffset, epoch);
    }

    /** Lets fetches return nothing, while the bounds are still known. */
    public void setStalled(boolean stalled) {
        isStalled = stalled;
    }

    boolean isStalled() {
        return isStalled;
    }

    public long startOffset() {
        return startOffset;
    }

    public long endOffset() {
        return endOffset;
    }

    long stableOffset() {
        return open.isEmpty() ? endOffset : open.firstEntry().getValue().getFirst();
    }

    Source.Bounds bounds() {
        return new Source.Bounds(startOffset, stableOffset(), endOffset, epoch);
    }

    int epochAt(long offset) {
        return Objects.requireNonNull(epochs.floorEntry(offset)).getValue();
    }

    Optional<Long> oldestOpenProducer() {
        return open.keySet().stream().findFirst();
    }

    boolean isSuperseded(Record record) {
        for (Record later :
                written.headMap(stableOffset(), false).descendingMap().values()) {
            if (later.getKey().equals(record.getKey()) && !aborted.contains(later.getOffset())) {
                return later.getOffset() > record.getOffset();
            }
        }
        return false;
    }

    /** Returns what a fetch of this range, whose end is exclusive, finds. */
    List<Record> fetch(long fromOffset, long toOffset, boolean readCommitted) {
        return written.subMap(fromOffset, toOffset).values().stream()
                .filter(record -> !compacted.contains(record.getOffset()))
                .filter(record -> !readCommitted || !aborted.contains(record.getOffset()))
                .toList();
    }

    /** Returns the stable, committed records that this range, whose end is exclusive, has ever had. */
    List<Record> committed(long fromOffset, long toOffset) {
        return written.subMap(fromOffset, Math.max(fromOffset, Math.min(toOffset, stableOffset()))).values().stream()
                .filter(record -> !aborted.contains(record.getOffset()))
                .toList();
    }
}
