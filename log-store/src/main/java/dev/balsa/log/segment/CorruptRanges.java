package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The unrepaired corrupt ranges of one log. Updated by the writer, read by any thread. */
final class CorruptRanges {
    private volatile List<CorruptRange> ranges;

    CorruptRanges(List<CorruptRange> ranges) {
        this.ranges = ranges;
    }

    List<CorruptRange> ranges() {
        return ranges;
    }

    boolean affects(Path file) {
        return ranges.stream().anyMatch(range -> range.file().equals(file));
    }

    void add(List<CorruptRange> found) {
        List<CorruptRange> all = new ArrayList<>(ranges);
        all.addAll(found);
        ranges = List.copyOf(all);
    }

    /** Replaces a range by its unrepaired remainder, if any. */
    void onRepaired(CorruptRange range, @Nullable CorruptRange rest) {
        List<CorruptRange> left = new ArrayList<>(ranges);
        left.remove(range);
        if (rest != null) {
            left.add(rest);
        }
        // Publish atomically, so that readers never see the log as intact in between.
        ranges = List.copyOf(left);
    }

    void removeIf(Predicate<CorruptRange> filter) {
        ranges = ranges.stream().filter(filter.negate()).toList();
    }
}
