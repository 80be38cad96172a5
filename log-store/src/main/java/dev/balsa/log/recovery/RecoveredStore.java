package dev.balsa.log.recovery;

import dev.balsa.log.DataDirectory;
import dev.balsa.log.RecoveryReport;
import dev.balsa.log.SegmentSettings;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecovery;
import dev.balsa.log.journal.JournalSettings;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.RecoveredLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/** The components of a recovered data directory, from which a store is built. */
public record RecoveredStore(
        StoreLayout layout,
        SegmentPool pool,
        Journal journal,
        LongAdder tailBytes,
        List<Group> groups,
        RecoveryReport report) {
    /** Kept small, because the garbage collector repeatedly copies long-lived entries. */
    private static final long MAX_REPLAY_BYTES = 3 << 20;

    /** @param log the Raft core's initial log state */
    public record Group(GroupReplay replay, RecoveredLog log) {}

    /** Recovers the directory; {@code memoryBytes} is the store's limit on entries not yet in segments. */
    public static RecoveredStore recover(
            FileIo io,
            Path directory,
            JournalSettings journalSettings,
            SegmentSettings segments,
            long memoryBytes,
            ParallelIo threads,
            ParallelIo directories)
            throws IOException {
        StoreLayout layout = new StoreLayout(directory);
        DataDirectory.Identity identity = DataDirectory.readIdentity(io, directory);
        long owner = identity.journalOwner();
        // The other half of the process's descriptors is left for reads and connections.
        SegmentPool pool = new SegmentPool(
                io, segments, io.maxOpenFiles() / 2 / identity.directories().size());
        LongAdder tailBytes = new LongAdder();
        try (JournalRecovery journalRecovery =
                JournalRecovery.open(io, layout.journal(), journalSettings, owner, threads)) {
            StoreRecovery recovery = new StoreRecovery(
                    io,
                    layout,
                    pool,
                    journalRecovery,
                    tailBytes,
                    Math.min(MAX_REPLAY_BYTES, memoryBytes / 4),
                    threads,
                    directories);
            try {
                List<Group> groups = recovery.recover();
                Journal journal = journalRecovery.resume();
                finishRecovery(recovery, journal);
                io.syncDirectory(layout.root());
                return new RecoveredStore(layout, pool, journal, tailBytes, groups, recovery.report());
            } catch (IOException | RuntimeException e) {
                recovery.close();
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            pool.close();
            throw e;
        }
    }

    private static void finishRecovery(StoreRecovery recovery, Journal journal) throws IOException {
        try {
            recovery.finishDrops();
            recovery.applyResets();
        } catch (IOException | RuntimeException e) {
            journal.close();
            throw e;
        }
    }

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
