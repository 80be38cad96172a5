package dev.balsa.log;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Summary of a store's recovery, for the broker's log.
 *
 * @param groups number of groups recovered
 * @param frames number of journal frames replayed
 * @param tornFrame whether a torn, unacknowledged last write was discarded
 * @param storedEntries entries restored from the journal to segments
 * @param orphans new paths of directories that belong to no group; Balsa never deletes them
 * @param journalCorruptions ranges of lost frames that no group needs; later checkpoints discard them
 * @param segmentCorruption unreadable ranges of committed entries; reads that reach them fail
 */
public record RecoveryReport(
        int groups,
        int frames,
        boolean tornFrame,
        long storedEntries,
        List<Path> orphans,
        int journalCorruptions,
        List<CorruptRange> segmentCorruption) {
    public RecoveryReport {
        segmentCorruption = List.copyOf(segmentCorruption);
        orphans = List.copyOf(orphans);
    }

    /** Combines the reports of two journals. */
    public RecoveryReport merge(RecoveryReport other) {
        return new RecoveryReport(
                groups + other.groups,
                frames + other.frames,
                tornFrame || other.tornFrame,
                storedEntries + other.storedEntries,
                Stream.concat(orphans.stream(), other.orphans.stream()).toList(),
                journalCorruptions + other.journalCorruptions,
                Stream.concat(segmentCorruption.stream(), other.segmentCorruption.stream())
                        .toList());
    }
}
