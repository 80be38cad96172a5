package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One event loop's in-flight writes to one journal. Each journal has its own queue, so that a slow disk does not delay
 * groups on a fast one. Journal callbacks arrive on any thread; all else is event loop only.
 */
final class JournalWriteQueue implements WriterListener {
    private final GroupLoop loop;
    private final LogWriter writer;
    private final AtomicLong durableTicket = new AtomicLong();
    private final ArrayDeque<PendingWrite> writes = new ArrayDeque<>();

    JournalWriteQueue(GroupLoop loop, LogJournal journal) {
        this.loop = loop;
        this.writer = journal.openWriter(this);
    }

    @Override
    public void onDurable(long ticket) {
        // A watermark instead of an event per write lets the loop complete all durable writes in one batch.
        durableTicket.accumulateAndGet(ticket, Math::max);
        loop.wakeUp();
    }

    @Override
    public void onCopied(GroupLog log, long index) {
        loop.onCopyEnded(log, writes -> writes.onCopied(index));
    }

    @Override
    public void onCopyFailed(GroupLog log) {
        loop.onCopyEnded(log, CatchUpWrites::moveToJournal);
    }

    @Override
    public void onStored(GroupLog log, long index) {
        loop.onStored(log, index);
    }

    @Override
    public void onLogStartAdvanced(GroupLog log, SnapshotMetadata snapshot) {
        loop.onLogStartAdvanced(log, snapshot);
    }

    @Override
    public void onFailed(String cause) {
        loop.onJournalFailed(cause);
    }

    // ---- event loop only ----------------------------------------------------------------------------------------

    void write(HostedGroup group, Persist write) {
        long ticket = writer.append(group.log(), write);
        group.onWriteStarted();
        writes.add(new PendingWrite(ticket, group, write.seq(), write.sendAfterPersist()));
    }

    boolean tryCopy(GroupLog log, List<Entry> entries, long lagBytes, boolean mayYield) {
        return writer.tryCopy(log, entries, lagBytes, mayYield);
    }

    boolean hasDurableWrites() {
        return !writes.isEmpty() && writes.getFirst().ticket() <= durableTicket.get();
    }

    void completeDurableWrites() {
        long upTo = durableTicket.get();
        while (!writes.isEmpty() && writes.getFirst().ticket() <= upTo) {
            PendingWrite write = writes.removeFirst();
            write.group().onWriteDurable(write.seq(), write.sendAfterPersist());
        }
    }

    /** Drops the in-flight writes after a store failure. */
    void abandon() {
        writes.clear();
    }
}
