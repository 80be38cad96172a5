package dev.balsa.log;

import java.util.concurrent.Future;

/**
 * The state of one journal of a data directory. Each has its own thread, so one can be idle or stalled while the others
 * write. Thread-safe; no method does I/O.
 */
public interface JournalStatus {
    /** The position in {@link LogDirectory#journals}, which never changes. */
    int number();

    /** The queued bytes and the bytes in memory are those of the whole directory. */
    StoreStats stats();

    /** The duration of the last fsync or {@link #probeSync}, or the age of the one in flight if greater. */
    long latestSyncNanos();

    SyncTimes syncTimes();

    /** Whether the last few fsyncs were all slow. */
    boolean hasSlowSyncs();

    /**
     * Has the journal thread fsync the journal, which reveals a stalled disk even when nothing is being written.
     *
     * @return done once an fsync that started after this call has succeeded; never done if the disk has failed
     */
    Future<Void> probeSync();

    /** Returns the number of the last durable frame. Only restoring an older copy lowers it. */
    long journalPosition();

    /** Returns the {@link #journalPosition} that recovery found, before background work appended any frame. */
    long recoveredJournalPosition();
}
