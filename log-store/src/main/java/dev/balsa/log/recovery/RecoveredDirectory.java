package dev.balsa.log.recovery;

import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.segment.SegmentPool;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * The components of a recovered data directory, from which its stores are built.
 *
 * @param pool owns the files that the pools of all journals share
 * @param tailBytes the size of all entries that are not in segments
 * @param journals by number
 * @param activeJournals the number of journals, from the first, that receive new groups
 */
public record RecoveredDirectory(
        StoreLayout layout, SegmentPool pool, LongAdder tailBytes, List<RecoveredStore> journals, int activeJournals) {
    /** Closes all files, if no store has taken them over. */
    public void close() throws IOException {
        try (pool) {
            for (RecoveredStore store : journals) {
                store.journal().close();
                for (RecoveredStore.Group group : store.groups()) {
                    group.replay().close();
                }
            }
        }
    }
}
