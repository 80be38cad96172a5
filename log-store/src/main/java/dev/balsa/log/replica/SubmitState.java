package dev.balsa.log.replica;

import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.runtime.WriterListener;
import java.util.List;

/** The event loop's view of a {@link ReplicaLog}, which includes writes in flight. Event loop only. */
public final class SubmitState {
    private final ReplicaLog log;
    private long lastSubmittedIndex;

    /** The entries after this index were submitted as copies. */
    private long lastJournaledIndex;

    SubmitState(ReplicaLog log, RecoveredLog recovered) {
        this.log = log;
        this.lastSubmittedIndex = recovered.lastIndex();
        this.lastJournaledIndex = lastSubmittedIndex;
    }

    /** Validates a log reset against the commit index; the write's entries follow the snapshot. */
    public void submitReset(LogPrefix snapshot, Persist write, WriterListener submitter) {
        long snapshotIndex = snapshot.previous().index();
        if (write.truncateFrom() > 0 || snapshotIndex < log.committed || snapshotIndex < 1) {
            throw new IllegalArgumentException(log.descriptor.group() + ": cannot reset the log to snapshot "
                    + snapshot.previous() + ", committed up to " + log.committed);
        }
        lastSubmittedIndex = snapshotIndex;
        lastJournaledIndex = snapshotIndex;
        log.pendingTruncations.incrementAndGet();
        log.committed = snapshotIndex;
        submit(write, submitter);
    }

    /** Validates a write against the event loop's view of the log, before it reaches the journal. */
    public void submit(Persist write, WriterListener submitter) {
        long last = lastSubmittedIndex;
        if (!write.entries().isEmpty()) {
            // The write may repeat copied entries.
            last = Math.clamp(write.entries().getFirst().index() - 1, lastJournaledIndex, last);
        }
        if (write.truncateFrom() > 0) {
            if (write.truncateFrom() <= log.committed) {
                throw new IllegalArgumentException(log.descriptor.group() + ": cannot truncate from "
                        + write.truncateFrom() + ", committed up to " + log.committed);
            }
            last = Math.min(last, write.truncateFrom() - 1);
        }
        lastSubmittedIndex = requireContiguous(last, write.entries());
        lastJournaledIndex = lastSubmittedIndex;
        log.submittedWrites.setRelease(log.submittedWrites.getPlain() + 1);
        if (write.truncateFrom() > 0) {
            log.pendingTruncations.incrementAndGet();
        }
        attach(submitter);
    }

    /** Validates committed entries that bypass the journal. */
    public void submitCopy(List<Entry> entries, WriterListener submitter) {
        lastSubmittedIndex = requireContiguous(lastSubmittedIndex, entries);
        attach(submitter);
        log.onCommitted(lastSubmittedIndex);
    }

    /** Returns the last index of the log with these entries. */
    private long requireContiguous(long previousIndex, List<Entry> entries) {
        long last = previousIndex;
        for (Entry entry : entries) {
            if (entry.index() != last + 1) {
                throw new IllegalArgumentException(
                        log.descriptor.group() + ": entry " + entry + " cannot follow index " + last);
            }
            last = entry.index();
        }
        return last;
    }

    @SuppressWarnings("ReferenceEquality") // A listener is identified by its instance.
    private void attach(WriterListener submitter) {
        if (log.listener != submitter) {
            log.listener = submitter;
            // The next round reports entries that were stored before a listener was attached.
            log.host.onCommitAdvanced(log);
        }
    }
}
