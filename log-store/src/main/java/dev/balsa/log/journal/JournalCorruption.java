package dev.balsa.log.journal;

import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A range of unreadable frames that may have been acknowledged.
 *
 * @param file name of the journal file in which the range starts, or should start
 * @param position byte position in that file
 * @param firstLsn first frame of the range
 * @param lastLsn last frame of the range
 * @param groups ids of the groups with records in the range; null if unknown
 */
public record JournalCorruption(
        String file,
        long position,
        long firstLsn,
        long lastLsn,
        @Nullable List<Long> groups,
        String cause) {
    @Override
    public String toString() {
        String names = groups == null
                ? "any group of this directory"
                : "groups " + groups.stream().map(id -> "g" + id).collect(Collectors.joining(", "));
        return file + " at byte " + position + ", frames " + firstLsn + " to " + lastLsn + ", records of " + names
                + ": " + cause;
    }
}
