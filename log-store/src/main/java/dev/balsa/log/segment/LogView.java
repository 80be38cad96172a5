package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.RecoveredLog.ConfigurationAt;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of all segments of a log, published atomically by the writer. A view without corruption has the
 * terms and the index of every entry.
 *
 * @param closed oldest first
 * @param active null before the first append
 * @param corruption the unrepaired ranges
 */
record LogView(
        List<ClosedSegment> closed, @Nullable ActiveView active, SegmentPosition end, List<CorruptRange> corruption) {
    LogView {
        closed = List.copyOf(closed);
        corruption = List.copyOf(corruption);
    }

    /** Returns a copy in which the closed segment with the same path is replaced. */
    LogView with(ClosedSegment changed) {
        List<ClosedSegment> segments = closed.stream()
                .map(segment -> segment.path().equals(changed.path()) ? changed : segment)
                .toList();
        return new LogView(segments, active, end, corruption);
    }

    LogView withCorruption(List<CorruptRange> added) {
        return new LogView(
                closed,
                active,
                end,
                Stream.concat(corruption.stream(), added.stream()).toList());
    }

    LogView withoutCorruption(Predicate<CorruptRange> removed) {
        return new LogView(
                closed,
                active,
                end,
                corruption.stream().filter(removed.negate()).toList());
    }

    boolean isCorrupt(Path file) {
        return corruption.stream().anyMatch(range -> range.file().equals(file));
    }

    LogPrefix prefix() {
        ReadableSegment first = closed.isEmpty() ? active : closed.getFirst();
        return first == null ? LogPrefix.EMPTY : first.header().prefix();
    }

    /** The number of the oldest segment, or 0. */
    long startNumber() {
        return size() == 0 ? 0 : segment(0).number();
    }

    ControlState control() {
        return active == null ? ControlState.NONE : active.control();
    }

    int size() {
        return closed.size() + (active == null ? 0 : 1);
    }

    /** Returns null if the segment was removed from the log. */
    @Nullable
    ReadableSegment segmentAt(Path path) {
        for (int i = 0; i < size(); i++) {
            if (segment(i).path().equals(path)) {
                return segment(i);
            }
        }
        return null;
    }

    ReadableSegment segment(int number) {
        if (number < closed.size()) {
            return closed.get(number);
        }
        if (active == null) {
            throw new IndexOutOfBoundsException(number);
        }
        return active;
    }

    /** The segment in whose range this index falls; the log must not be empty and not begin after it. */
    ReadableSegment segmentForIndex(long index) {
        return lastStartingAtOrBefore(index, SegmentHeader::baseIndex);
    }

    /** The segment in whose range this offset falls; the log must not be empty and not begin after it. */
    ReadableSegment segmentForOffset(long offset) {
        return lastStartingAtOrBefore(offset, SegmentHeader::baseOffset);
    }

    private ReadableSegment lastStartingAtOrBefore(long position, ToLongFunction<SegmentHeader> start) {
        int low = 0;
        int high = size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (start.applyAsLong(segment(middle).header()) <= position) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return segment(low);
    }

    List<EntryId> terms() {
        List<EntryId> terms = new ArrayList<>();
        for (int i = 0; i < size(); i++) {
            for (TermStart start : termsOf(segment(i))) {
                // Every segment lists the term of its first entry, even if that term started earlier.
                if (terms.isEmpty() || terms.getLast().term() != start.term()) {
                    terms.add(new EntryId(start.index(), start.term()));
                }
            }
        }
        return terms;
    }

    int termAtOffset(long offset) {
        int term = 0;
        if (size() > 0 && offset < end.nextOffset()) {
            for (TermStart start : termsOf(segmentForOffset(offset))) {
                term = start.offset() <= offset ? start.term() : term;
            }
        }
        return term;
    }

    long maxTimestampMs(long fromOffset) {
        return IntStream.range(0, size())
                .mapToObj(this::segment)
                .filter(segment -> segment.nextOffset() > fromOffset)
                .mapToLong(ReadableSegment::maxTimestampMs)
                .max()
                .orElse(-1);
    }

    List<ConfigurationAt> configurations() {
        List<ConfigurationAt> configurations = new ArrayList<>();
        for (int i = 0; i < size(); i++) {
            configurations.addAll(
                    switch (segment(i)) {
                        case ClosedSegment segment -> segment.summary().configurations();
                        case ActiveView view -> view.configurations();
                    });
        }
        return configurations;
    }

    List<SegmentExtent> extents() {
        List<SegmentExtent> extents = new ArrayList<>();
        for (int i = 0; i < size(); i++) {
            ReadableSegment segment = segment(i);
            extents.add(new SegmentExtent(
                    segment.header().baseOffset(),
                    segment.nextOffset(),
                    segment.endPosition(),
                    segment.firstAppendTimeMs(),
                    segment.lastAppendTimeMs(),
                    segment.progressBytes()));
        }
        return extents;
    }

    long bytesBefore(long offset) {
        return closed.stream()
                .filter(segment -> segment.nextOffset() <= offset)
                .mapToLong(ReadableSegment::endPosition)
                .sum();
    }

    long sizeBytes() {
        return bytesBefore(Long.MAX_VALUE) + (active == null ? 0 : active.endPosition());
    }

    /** @throws IllegalArgumentException if the entries do not continue the log */
    void requireContinuation(List<Entry> entries, Path path) {
        long index = end.lastIndex();
        int term = end.lastTerm();
        long offset = end.nextOffset();
        for (Entry entry : entries) {
            if (entry.index() != index + 1 || entry.term() < term || EntryFrame.baseOffset(entry) != offset) {
                throw new IllegalArgumentException("entry " + entry.id() + " with offset "
                        + EntryFrame.baseOffset(entry) + " does not continue " + path + ", which ends with "
                        + new EntryId(index, term) + " and next offset " + offset);
            }
            index = entry.index();
            term = entry.term();
            offset = EntryFrame.nextOffset(entry);
        }
    }

    private static List<TermStart> termsOf(ReadableSegment segment) {
        return switch (segment) {
            case ClosedSegment known -> known.summary().terms();
            case ActiveView view -> view.terms();
        };
    }
}
