package dev.balsa.log.write;

import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.WriterListener;
import java.util.List;

/** Submits one event loop's writes to the journal. */
public final class StoreWriter implements LogWriter {
    private final GroupCommit commit;
    private final SegmentCopier copier;
    private final WriterListener listener;
    private long tickets;

    /** Highest planned or durable ticket not yet reported. Journal thread only. */
    long completedTicket;

    public StoreWriter(GroupCommit commit, SegmentCopier copier, WriterListener listener) {
        this.commit = commit;
        this.copier = copier;
        this.listener = listener;
    }

    WriterListener listener() {
        return listener;
    }

    @Override
    public long append(GroupLog log, Persist write) {
        ReplicaLog group = asReplicaLog(log);
        SnapshotMetadata snapshot = write.snapshot();
        LogPrefix reset = snapshot == null ? null : LogPrefix.of(snapshot);
        if (reset == null) {
            group.submitState().submit(write, listener);
        } else {
            group.submitState().submitReset(reset, write, listener);
        }
        long ticket = ++tickets;
        commit.enqueue(new PendingWrite(group, write, this, ticket, reset));
        return ticket;
    }

    @Override
    public boolean tryCopy(GroupLog log, List<Entry> entries, long lagBytes, boolean mayYield) {
        return copier.offer(asReplicaLog(log), entries, lagBytes, mayYield, listener);
    }

    private static ReplicaLog asReplicaLog(GroupLog log) {
        if (!(log instanceof ReplicaLog group)) {
            throw new IllegalArgumentException("not a log of this store: " + log);
        }
        return group;
    }
}
