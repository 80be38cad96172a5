package dev.balsa.broker.tiering;

import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.log.RemoteSegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segments of a partition that are in the object store, according to committed entries. Immutable; saved with the
 * partition's state.
 *
 * @param segments oldest first, without gaps. Neighbors overlap if their uploaders rolled at different entries.
 * @param startOffset the log start offset, which may be inside the first segment
 * @param localStartOffset replicas may delete their segments before it
 * @param lostOffset 0, unless this replica has lost its state. It then knows neither the segments nor the aborted
 *     transactions before this offset, and reads of those records must fail.
 */
public record RemoteSegments(List<RemoteSegment> segments, long startOffset, long localStartOffset, long lostOffset) {
    public static final RemoteSegments NONE = new RemoteSegments(List.of(), 0, 0, 0);

    private static final int SEGMENTS_TAG = 16;
    private static final int OFFSETS_TAG = 17;
    private static final int OFFSETS_BYTES = 3 * Long.BYTES;

    public RemoteSegments {
        segments = List.copyOf(segments);
    }

    /** The state of a partition whose local log starts after these segments. */
    public static RemoteSegments of(List<RemoteSegment> segments, long logStartOffset) {
        return segments.isEmpty()
                ? NONE
                : new RemoteSegments(
                                segments,
                                segments.getFirst().extent().baseOffset(),
                                segments.getLast().extent().nextOffset(),
                                0)
                        .startingAt(logStartOffset);
    }

    /** The state from which a log is replayed that starts at {@code lostOffset}, and that may be tiered. */
    static RemoteSegments lost(long logStartOffset, long lostOffset) {
        return new RemoteSegments(List.of(), 0, lostOffset, lostOffset).startingAt(logStartOffset);
    }

    /** Whether no record is in the object store. */
    public boolean isEmpty() {
        return endOffset() == 0;
    }

    /** The offset after the last remote record, or 0. */
    public long endOffset() {
        return segments.isEmpty() ? lostOffset : segments.getLast().extent().nextOffset();
    }

    /** Whether the object store has the only copy of some records. */
    boolean hasOnlyCopies() {
        return localStartOffset > startOffset;
    }

    /** Returns the log start offset of a replica whose local records start at this offset. */
    long logStartOffset(long firstLocalOffset) {
        // Only the log start makes a replica delete segments that are not remote.
        return firstLocalOffset > endOffset() ? firstLocalOffset : Math.min(startOffset, firstLocalOffset);
    }

    /** Returns the segment with this offset, or null if it is not remote or below {@link #lostOffset}. */
    @Nullable
    RemoteSegment find(long offset) {
        List<RemoteSegment> rest = from(offset);
        return rest.isEmpty()
                        || offset
                                < Math.max(lostOffset, rest.getFirst().extent().baseOffset())
                ? null
                : rest.getFirst();
    }

    /** Returns the segments that end after this offset. */
    public List<RemoteSegment> from(long offset) {
        return segments.subList(before(offset).size(), segments.size());
    }

    /** Returns the segments whose records all precede this offset. */
    public List<RemoteSegment> before(long offset) {
        int low = 0;
        int high = segments.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (segments.get(middle).extent().nextOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return segments.subList(0, low);
    }

    /** Applies a TIERED entry. It has no effect if it would leave a gap or give up the only copy of a record. */
    RemoteSegments after(@Nullable TieredPayload payload) {
        return switch (payload) {
            case null -> this;
            case TieredPayload.Uploaded(long logStartOffset, RemoteSegment segment) -> with(logStartOffset, segment);
            case TieredPayload.Released(long offset) ->
                new RemoteSegments(
                        segments, startOffset, Math.max(localStartOffset, Math.min(offset, endOffset())), lostOffset);
            case TieredPayload.Dropped(long offset) ->
                truncatedTo(offset).localStartOffset == localStartOffset || !hasOnlyCopies()
                        ? truncatedTo(offset)
                        : this;
            case TieredPayload.Disabled() -> hasOnlyCopies() ? this : NONE;
        };
    }

    private RemoteSegments with(long logStartOffset, RemoteSegment segment) {
        long neededOffset = Math.max(logStartOffset, endOffset());
        if (segment.extent().baseOffset() > neededOffset || segment.extent().nextOffset() <= neededOffset) {
            return this;
        }
        List<RemoteSegment> longer = new ArrayList<>(segments);
        longer.add(segment);
        // Within the list, only LOG_START entries delete records.
        return new RemoteSegments(longer, startOffset, localStartOffset, lostOffset)
                .startingAt(logStartOffset > endOffset() ? logStartOffset : startOffset);
    }

    /** Applies a LOG_START entry. */
    RemoteSegments startingAt(long offset) {
        if (offset >= endOffset()) {
            return NONE;
        }
        return offset <= startOffset
                ? this
                : new RemoteSegments(from(offset), offset, localStartOffset, offset < lostOffset ? lostOffset : 0);
    }

    /** Drops the segments with records from this offset on, which a forced recovery reuses. */
    RemoteSegments truncatedTo(long offset) {
        return new RemoteSegments(before(offset), startOffset, 0, Math.min(lostOffset, offset))
                .after(new TieredPayload.Released(localStartOffset))
                .startingAt(startOffset);
    }

    /** Returns a row for each segment, keyed by its next offset, and one for the offsets. */
    public List<StateRow> toRows() {
        return changesSince(NONE);
    }

    /** Returns the rows that turn an earlier state into this one. */
    List<StateRow> changesSince(RemoteSegments earlier) {
        if (equals(earlier)) {
            return List.of();
        }
        List<RemoteSegment> kept = earlier.from(startOffset);
        // The list loses a prefix and gains a suffix, unless tiering was disabled in between.
        int keptCount = kept.equals(before(earlier.endOffset())) ? kept.size() : 0;
        List<StateRow> rows = new ArrayList<>();
        for (RemoteSegment removed : earlier.segments.subList(0, earlier.segments.size() - keptCount)) {
            rows.add(StateRow.removal(SEGMENTS_TAG, removed.extent().nextOffset()));
        }
        for (RemoteSegment added : segments.subList(keptCount, segments.size())) {
            rows.add(new StateRow(SEGMENTS_TAG, added.extent().nextOffset(), added::encode));
        }
        rows.add(equals(NONE) ? StateRow.removal(OFFSETS_TAG, 0) : new StateRow(OFFSETS_TAG, 0, this::encodeOffsets));
        return rows;
    }

    private byte[] encodeOffsets() {
        return ByteBuffer.allocate(OFFSETS_BYTES)
                .putLong(startOffset)
                .putLong(localStartOffset)
                .putLong(lostOffset)
                .array();
    }

    /** @throws IllegalArgumentException if a row is malformed */
    public static RemoteSegments of(SavedState saved) {
        List<RemoteSegment> segments = saved.table(SEGMENTS_TAG)
                .map(row -> RemoteSegment.decode(row.value()))
                .toList();
        return saved.table(OFFSETS_TAG)
                .findFirst()
                .map(row -> decode(segments, row.value()))
                .orElse(NONE);
    }

    private static RemoteSegments decode(List<RemoteSegment> segments, byte[] offsets) {
        if (offsets.length != OFFSETS_BYTES) {
            throw new IllegalArgumentException(
                    "the offsets of remote segments cannot have " + offsets.length + " bytes");
        }
        ByteBuffer in = ByteBuffer.wrap(offsets);
        return new RemoteSegments(segments, in.getLong(), in.getLong(), in.getLong());
    }
}
