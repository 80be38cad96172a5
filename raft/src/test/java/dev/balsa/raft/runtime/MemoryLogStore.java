package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.DiskState;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An in-memory log store. Writes stay pending until {@link #sync} and are lost by {@link #crash}. Synced data survives,
 * so a restarted broker reuses the object.
 */
final class MemoryLogStore implements LogStore, LogJournal {
    /** One group's log on this disk. */
    static final class Log implements GroupLog {
        private final GroupDescriptor descriptor;
        private final List<Entry> durable = new ArrayList<>();
        private SnapshotMetadata base;
        private HardState hardState = HardState.INITIAL;
        private long committedIndex;
        private long storedIndex;
        private int failingReads;
        private int reads;
        private int termLookups;
        volatile boolean isBusy;
        boolean yieldsLeadership;
        Runnable onLargeEntry = () -> {};
        boolean acceptsCopies;
        boolean shouldCatchUpYield;
        final List<Long> copyLagBytes = new ArrayList<>();
        final List<Boolean> copiesMayYield = new ArrayList<>();
        final List<Entry> copies = new ArrayList<>();
        private DiskState disk = DiskState.HEALTHY;

        Log(GroupDescriptor descriptor) {
            this.descriptor = descriptor;
            this.base = SnapshotMetadata.initial(descriptor.initialConfiguration());
        }

        @Override
        public GroupDescriptor descriptor() {
            return descriptor;
        }

        @Override
        public synchronized RecoveredLog recovered() {
            List<EntryId> terms = new ArrayList<>();
            List<RecoveredLog.ConfigurationAt> configurations = new ArrayList<>();
            for (Entry entry : durable) {
                if (terms.isEmpty() || terms.getLast().term() != entry.term()) {
                    terms.add(entry.id());
                }
                if (entry.kind() == EntryKind.CONFIGURATION && entry.configuration() != null) {
                    configurations.add(new RecoveredLog.ConfigurationAt(entry.index(), entry.configuration()));
                }
            }
            // Include the last stored entry, so that the last entry is in memory after any truncation.
            int tailFrom = Math.max(0, position(storedIndex));
            return new RecoveredLog(
                    hardState,
                    base,
                    terms,
                    configurations,
                    List.copyOf(durable.subList(tailFrom, durable.size())),
                    lastIndex(),
                    storedIndex,
                    storedIndex,
                    null);
        }

        @Override
        public synchronized void onCommitted(long commitIndex) {
            committedIndex = commitIndex;
        }

        @Override
        public synchronized List<Entry> read(long fromIndex, int maxBytes) throws IOException {
            reads++;
            if (failingReads > 0) {
                failingReads--;
                throw new IOException("injected read failure");
            }
            if (fromIndex <= base.id().index() || fromIndex > storedIndex) {
                throw new IOException("entry " + fromIndex + " is not in segments, which end at " + storedIndex);
            }
            List<Entry> entries = new ArrayList<>();
            long bytes = 0;
            for (long index = fromIndex; index <= storedIndex; index++) {
                Entry entry = durable.get(position(index));
                bytes += entry.sizeBytes();
                if (bytes > maxBytes && !entries.isEmpty()) {
                    break;
                }
                entries.add(entry);
            }
            return entries;
        }

        @Override
        public synchronized DiskState diskState() {
            return disk;
        }

        @Override
        public void expectLargeEntry(int sizeBytes) {
            onLargeEntry.run();
        }

        @Override
        public boolean yieldsLeadership() {
            return yieldsLeadership;
        }

        @Override
        public boolean isDiskBusy() {
            return isBusy;
        }

        @Override
        public boolean shouldCatchUpYield() {
            return shouldCatchUpYield;
        }

        synchronized void setDiskState(DiskState now) {
            disk = now;
        }

        @Override
        public synchronized List<EntryId> terms() {
            termLookups++;
            return recovered().terms();
        }

        synchronized int termLookups() {
            return termLookups;
        }

        @Override
        public synchronized boolean isDeleted(long index) {
            return index <= base.id().index();
        }

        synchronized void failReads(int count) {
            failingReads = count;
        }

        synchronized int reads() {
            return reads;
        }

        synchronized List<Entry> durable() {
            return List.copyOf(durable);
        }

        synchronized long storedIndex() {
            return storedIndex;
        }

        private long lastIndex() {
            return base.id().index() + durable.size();
        }

        private int position(long index) {
            return (int) (index - base.id().index() - 1);
        }

        /** Removes entries from the front, up to this one, which must be stored. */
        synchronized SnapshotMetadata removeUpTo(long index, byte[] context) {
            RecoveredLog now = recovered();
            RecoveredLog.ConfigurationAt active =
                    new RecoveredLog.ConfigurationAt(base.configurationIndex(), base.configuration());
            for (RecoveredLog.ConfigurationAt at : now.configurations()) {
                active = at.index() <= index ? at : active;
            }
            EntryId id = durable.get(position(index)).id();
            durable.subList(0, position(index) + 1).clear();
            base = new SnapshotMetadata(id, active.index(), active.configuration(), context);
            return base;
        }

        private synchronized void apply(Persist write) {
            HardState state = write.hardState();
            if (state != null) {
                hardState = state;
            }
            SnapshotMetadata snapshot = write.snapshot();
            if (snapshot != null) {
                durable.clear();
                base = snapshot;
                storedIndex = snapshot.id().index();
            }
            if (write.truncateFrom() > 0) {
                while (lastIndex() >= write.truncateFrom()) {
                    durable.removeLast();
                }
            }
            for (Entry entry : write.entries()) {
                if (entry.index() != lastIndex() + 1) {
                    throw new IllegalStateException("entry " + entry + " after " + durable.size());
                }
                durable.add(entry);
            }
        }

        private synchronized boolean store() {
            long storable = Math.min(committedIndex, lastIndex());
            boolean hasChanged = storable > storedIndex;
            storedIndex = Math.max(storedIndex, storable);
            return hasChanged;
        }
    }

    private record Queued(long ticket, Log log, Persist write) {}

    private static final class Writer implements LogWriter {
        private final WriterListener listener;
        private final List<Queued> queue = new ArrayList<>();
        private long tickets;

        Writer(WriterListener listener) {
            this.listener = listener;
        }

        @Override
        public synchronized long append(GroupLog log, Persist write) {
            ((Log) log).copies.clear();
            tickets++;
            queue.add(new Queued(tickets, (Log) log, write));
            return tickets;
        }

        @Override
        public boolean tryCopy(GroupLog log, List<Entry> entries, long lagBytes, boolean mayYield) {
            ((Log) log).copyLagBytes.add(lagBytes);
            ((Log) log).copiesMayYield.add(mayYield);
            return ((Log) log).acceptsCopies && ((Log) log).copies.addAll(entries);
        }

        synchronized void sync() {
            if (!queue.isEmpty()) {
                queue.forEach(queued -> queued.log.apply(queued.write));
                long last = queue.getLast().ticket;
                queue.clear();
                listener.onDurable(last);
            }
        }
    }

    private final Map<RaftGroupId, Log> logs = new TreeMap<>();
    private final List<Writer> writers = new ArrayList<>();
    private boolean isStoring = true;

    @Override
    public synchronized List<GroupLog> groups() {
        return List.copyOf(logs.values());
    }

    @Override
    public synchronized List<GroupLog> create(List<GroupDescriptor> descriptors) {
        descriptors.forEach(descriptor -> logs.computeIfAbsent(descriptor.group(), id -> new Log(descriptor)));
        return descriptors.stream()
                .map(descriptor -> (GroupLog) logs.get(descriptor.group()))
                .toList();
    }

    @Override
    public synchronized void drop(RaftGroupId group) {
        logs.remove(group);
    }

    @Override
    public List<LogJournal> journals() {
        return List.of(this);
    }

    @Override
    public LogJournal journalOf(GroupLog log) {
        return this;
    }

    @Override
    public synchronized LogWriter openWriter(WriterListener listener) {
        Writer writer = new Writer(listener);
        writers.add(writer);
        return writer;
    }

    @Override
    public void close() {
        sync();
    }

    synchronized Log log(RaftGroupId group) {
        Log log = logs.get(group);
        if (log == null) {
            throw new IllegalArgumentException("no " + group + " on this disk");
        }
        return log;
    }

    /** Simulates retention by deleting entries up to this index. */
    synchronized void removeUpTo(RaftGroupId group, long index) {
        Log log = log(group);
        SnapshotMetadata snapshot = log.removeUpTo(index, new byte[] {7});
        writers.getLast().listener.onLogStartAdvanced(log, snapshot);
    }

    synchronized void finishCopies(RaftGroupId group) {
        sync();
        Log log = log(group);
        log.apply(new Persist(0, 0, null, log.copies, List.of()));
        log.copies.clear();
        writers.getLast().listener.onCopied(log, log.lastIndex());
    }

    synchronized void failCopies(RaftGroupId group) {
        writers.getLast().listener.onCopyFailed(log(group));
    }

    /** Enables or disables moving committed entries to segments. */
    synchronized void storeInSegments(boolean enabled) {
        isStoring = enabled;
    }

    /** Makes pending writes durable and moves committed entries to segments. */
    synchronized void sync() {
        writers.forEach(Writer::sync);
        if (isStoring) {
            logs.values().stream()
                    .filter(Log::store)
                    .forEach(log -> writers.getLast().listener.onStored(log, log.storedIndex()));
        }
    }

    /** Drops unsynced writes and detaches the writers. */
    synchronized void crash() {
        writers.clear();
    }

    synchronized void fail(String cause) {
        writers.forEach(writer -> writer.listener.onFailed(cause));
        writers.clear();
    }

    synchronized int waitingWrites() {
        return writers.stream().mapToInt(writer -> writer.queue.size()).sum();
    }
}
