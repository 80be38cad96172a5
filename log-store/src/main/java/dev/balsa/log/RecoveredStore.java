package dev.balsa.log;

import dev.balsa.log.file.FileIo;
import dev.balsa.log.file.ParallelIo;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecovery;
import dev.balsa.log.journal.JournalSettings;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.raft.log.RecoveredLog;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** The components of a recovered data directory, from which a store is built. */
record RecoveredStore(
        StoreLayout layout,
        SegmentPool pool,
        Journal journal,
        LongAdder tailBytes,
        List<Group> groups,
        RecoveryReport report) {
    private static final int STAGING_BYTES = 4 << 20;
    /** Kept small, because the garbage collector repeatedly copies long-lived entries. */
    private static final long MAX_REPLAY_BYTES = 3 << 20;

    /** Allowance for the state store, connections and jars. Failing at startup is better than running out later. */
    private static final int OTHER_FILES = 256;

    /** @param log the Raft core's initial log state */
    record Group(GroupReplay replay, RecoveredLog log) {}

    /** Checks the file descriptor limit and recovers the directory; see {@link StoreRecovery}. */
    static RecoveredStore open(
            FileIo io, Path directory, LogStoreSettings settings, ParallelIo threads, ParallelIo directories)
            throws IOException {
        requireFileDescriptors(io, settings, 1);
        try {
            SpaceReserve.releaseForStartup(io, directory, settings.reserveBytes() / 2);
            return recover(io, directory, settings, threads, directories);
        } catch (AccessDeniedException e) {
            throw DataDirectory.accessDenied(directory, e);
        }
    }

    /** @param directories number of directories that the process opens with these settings */
    static void requireFileDescriptors(FileIo io, LogStoreSettings settings, int directories) throws IOException {
        long perDirectory = (long) settings.segments().maxOpenFiles() + settings.journalFiles();
        long needed = perDirectory * directories + OTHER_FILES;
        long allowed = io.maxOpenFiles();
        if (allowed < needed) {
            throw new IOException("This process may open " + allowed + " files and needs " + needed
                    + ". Raise the limit: ulimit -n " + 4 * needed
                    + " in the shell that starts the broker, or LimitNOFILE="
                    + 4 * needed + " in its service.");
        }
    }

    private static RecoveredStore recover(
            FileIo io, Path directory, LogStoreSettings settings, ParallelIo threads, ParallelIo directories)
            throws IOException {
        StoreLayout layout = new StoreLayout(directory);
        long owner = DataDirectory.readIdentity(io, directory).journalOwner();
        JournalSettings journalSettings = new JournalSettings(
                settings.journalFileBytes(),
                settings.journalFiles(),
                Math.min(STAGING_BYTES, settings.journalFileBytes()));
        SegmentPool pool = new SegmentPool(io, settings.segments());
        LongAdder tailBytes = new LongAdder();
        try (JournalRecovery journalRecovery =
                JournalRecovery.open(io, layout.journal(), journalSettings, owner, threads)) {
            StoreRecovery recovery = new StoreRecovery(
                    io,
                    layout,
                    pool,
                    journalRecovery,
                    tailBytes,
                    Math.min(MAX_REPLAY_BYTES, settings.memoryBytes() / 4),
                    threads,
                    directories);
            try {
                List<Group> groups = threads.map(recovery.recover(), replay -> new Group(replay, replay.finish()));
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
}
