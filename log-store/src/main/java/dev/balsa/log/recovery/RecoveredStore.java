package dev.balsa.log.recovery;

import dev.balsa.log.RecoveryReport;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.RecoveredLog;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The components of one recovered journal, from which a store is built.
 *
 * @param number the journal's number in its data directory
 */
public record RecoveredStore(int number, SegmentPool pool, Journal journal, List<Group> groups, RecoveryReport report) {
    /** @param log the Raft core's initial log state */
    public record Group(GroupReplay replay, RecoveredLog log) {}

    /** The distinct voter sets of the selected logs. */
    public Set<List<ReplicaId>> voters(Predicate<RaftGroupId> isSelected) {
        Set<List<ReplicaId>> voters = new LinkedHashSet<>();
        for (Group recovered : groups) {
            if (!isSelected.test(recovered.replay().descriptor().group())) {
                continue;
            }
            var changes = recovered.log().configurations();
            // The last change may be uncommitted, so the configuration before it counts too.
            if (changes.size() < 2) {
                voters.add(recovered.log().baseConfiguration().voters());
            }
            changes.reversed().stream()
                    .limit(2)
                    .forEach(change -> voters.add(change.configuration().voters()));
        }
        return Collections.unmodifiableSet(voters);
    }
}
