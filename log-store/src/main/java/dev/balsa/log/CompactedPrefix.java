package dev.balsa.log;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One version of a partition's compacted prefix. It holds the latest committed record of every key from
 * {@code startOffset} to {@code endOffset}, unless a later record supersedes that or it is an expired tombstone. It
 * holds aborted records in frames that are marked: from {@code cleanOffset} on, and the last batch of the log.
 *
 * @param startOffset the log start offset when the prefix was last written
 * @param cleanOffset a record below it is the only one of its key below it
 * @param endOffset exclusive, and the end of a batch; 0 if nothing was ever compacted
 * @param tombstoneOffset tombstones below it may have been removed; at most {@code cleanOffset}
 * @param files in offset order; offsets between them have no records
 * @param cleanings when the clean offset advanced, oldest first, as far as tombstones depend on it
 */
public record CompactedPrefix(
        long startOffset,
        long cleanOffset,
        long endOffset,
        long tombstoneOffset,
        List<CompactedFile> files,
        List<Cleaning> cleanings) {
    public static final CompactedPrefix NONE = new CompactedPrefix(0, 0, 0, 0, List.of(), List.of());

    private static final int MAX_CLEANINGS = 64;

    /** From {@code timeMs} on, this replica had no record that a record below {@code cleanOffset} supersedes. */
    public record Cleaning(long cleanOffset, long timeMs) {}

    public CompactedPrefix {
        files = List.copyOf(files);
        cleanings = List.copyOf(cleanings);
        long offset = 0;
        for (CompactedFile file : files) {
            if (file.baseOffset() < offset || file.nextOffset() > endOffset) {
                throw new IllegalArgumentException(file + " is out of place in a prefix that ends at " + endOffset);
            }
            offset = file.nextOffset();
        }
    }

    public long sizeBytes() {
        return files.stream().mapToLong(CompactedFile::sizeBytes).sum();
    }

    /** Returns the first file that ends after the offset, or null. */
    public @Nullable CompactedFile fileFrom(long offset) {
        int low = 0;
        int high = files.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (files.get(middle).nextOffset() > offset) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low == files.size() ? null : files.get(low);
    }

    /** {@link CompactedFile#NO_TOMBSTONE} if there is none. */
    public long firstTombstoneOffset() {
        return files.stream()
                .mapToLong(CompactedFile::firstTombstoneOffset)
                .min()
                .orElse(CompactedFile.NO_TOMBSTONE);
    }

    /** Returns an offset such that every tombstone below it had already removed its key's values at that time. */
    public long cleanOffsetAt(long timeMs) {
        return cleanings.stream()
                .filter(cleaning -> cleaning.timeMs() <= timeMs)
                .mapToLong(Cleaning::cleanOffset)
                .max()
                .orElse(0);
    }

    /** Replaces the files that begin in an offset range, and extends the prefix to the end of that range. */
    public CompactedPrefix replace(long fromOffset, long toOffset, List<CompactedFile> replacements) {
        List<CompactedFile> next = new ArrayList<>(replacements);
        files.stream()
                .filter(file -> file.baseOffset() < fromOffset || file.baseOffset() >= toOffset)
                .forEach(next::add);
        next.sort(Comparator.comparingLong(CompactedFile::baseOffset));
        return new CompactedPrefix(
                startOffset, cleanOffset, Math.max(endOffset, toOffset), tombstoneOffset, next, cleanings);
    }

    /** Drops the files below a log start offset. */
    public CompactedPrefix startingAt(long logStartOffset) {
        return new CompactedPrefix(
                Math.max(startOffset, logStartOffset),
                cleanOffset,
                endOffset,
                tombstoneOffset,
                files.stream()
                        .filter(file -> file.nextOffset() > logStartOffset)
                        .toList(),
                cleanings);
    }

    public CompactedPrefix withoutTombstonesBefore(long offset) {
        return new CompactedPrefix(
                startOffset, cleanOffset, endOffset, Math.max(tombstoneOffset, offset), files, cleanings);
    }

    /** Records that the prefix has become clean up to an offset. */
    public CompactedPrefix cleanedTo(long offset, long nowMs) {
        List<Cleaning> next = new ArrayList<>(cleanings);
        next.removeIf(cleaning -> cleaning.cleanOffset() > offset);
        if (next.isEmpty() || next.getLast().cleanOffset() < offset) {
            next.add(new Cleaning(offset, nowMs));
        }
        long firstTombstoneOffset = firstTombstoneOffset();
        next.removeIf(cleaning -> cleaning.cleanOffset() <= firstTombstoneOffset);
        if (next.size() > MAX_CLEANINGS) {
            next.remove(leastSignificant(next));
        }
        return new CompactedPrefix(startOffset, offset, endOffset, tombstoneOffset, files, next);
    }

    /** Forgetting a cleaning delays its tombstones until the next. Choosing by both neighbors keeps the gaps even. */
    private static int leastSignificant(List<Cleaning> all) {
        return IntStream.range(1, all.size() - 1)
                .boxed()
                .min(Comparator.comparingLong(
                        i -> all.get(i + 1).timeMs() - all.get(i - 1).timeMs()))
                .orElseThrow();
    }

    /** Describes the prefix like segments, without gaps, for retention. */
    public List<SegmentExtent> extents() {
        if (files.isEmpty()) {
            return List.of(new SegmentExtent(startOffset, endOffset, 0, 0, 0));
        }
        List<SegmentExtent> extents = new ArrayList<>();
        long offset = startOffset;
        for (CompactedFile file : files) {
            long next = extents.size() == files.size() - 1 ? endOffset : file.nextOffset();
            extents.add(new SegmentExtent(
                    offset, next, file.sizeBytes(), file.firstAppendTimeMs(), file.lastAppendTimeMs()));
            offset = next;
        }
        return extents;
    }
}
