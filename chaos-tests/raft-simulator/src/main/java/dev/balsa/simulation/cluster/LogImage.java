package dev.balsa.simulation.cluster;

import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A model of a log, kept outside the core: either the submitted or the durable entries. */
public final class LogImage {
    private SnapshotMetadata base;
    private final List<Entry> entries;
    /** The configuration entries. */
    private final List<Entry> configurations;

    /** An empty log after this snapshot. */
    LogImage(SnapshotMetadata base) {
        this(base, new ArrayList<>(), new ArrayList<>());
    }

    private LogImage(SnapshotMetadata base, List<Entry> entries, List<Entry> configurations) {
        this.base = base;
        this.entries = entries;
        this.configurations = configurations;
    }

    LogImage copy() {
        return new LogImage(base, new ArrayList<>(entries), new ArrayList<>(configurations));
    }

    /** The entry before the first one. */
    public EntryId base() {
        return base.id();
    }

    /** Metadata of the snapshot that precedes the first entry. */
    public SnapshotMetadata snapshot() {
        return base;
    }

    public long lastIndex() {
        return base().index() + entries.size();
    }

    public int lastTerm() {
        return termAt(lastIndex());
    }

    public boolean has(long index) {
        return index > base().index() && index <= lastIndex();
    }

    /** Term of an entry or of the base; -1 if the log has nothing there. */
    public int termAt(long index) {
        if (index == base().index()) {
            return base().term();
        }
        return has(index) ? get(index).term() : -1;
    }

    public Entry get(long index) {
        return entries.get((int) (index - base().index() - 1));
    }

    /** The predecessor of the entry at this index, or null if it is not in the log. */
    public @Nullable Predecessor before(long index) {
        if (index == base().index() + 1) {
            return base;
        }
        return has(index - 1) ? get(index - 1) : null;
    }

    /** The entry that holds the newest configuration before this index; null if the log has none there. */
    public @Nullable Entry configurationBefore(long index) {
        for (int at = configurations.size() - 1; at >= 0; at--) {
            if (configurations.get(at).index() < index) {
                return configurations.get(at);
            }
        }
        return null;
    }

    /** Index of the entry that holds the newest configuration, 0 if it is the group's initial one. */
    public long lastConfigurationIndex() {
        return configurations.isEmpty()
                ? base.configurationIndex()
                : configurations.getLast().index();
    }

    /** The newest configuration. */
    public Configuration configuration() {
        Configuration newest =
                configurations.isEmpty() ? null : configurations.getLast().configuration();
        return newest == null ? base.configuration() : newest;
    }

    /** The metadata of a snapshot that ends at this index. */
    SnapshotMetadata snapshotAt(long index) {
        if (index == base().index()) {
            return base;
        }
        Entry entry = get(index);
        Entry configurationEntry = configurationBefore(index + 1);
        Configuration configuration = configurationEntry == null ? null : configurationEntry.configuration();
        return configurationEntry == null || configuration == null
                ? new SnapshotMetadata(
                        entry.id(),
                        base.configurationIndex(),
                        base.configuration(),
                        SimEntryFactory.contextAfter(entry))
                : new SnapshotMetadata(
                        entry.id(), configurationEntry.index(), configuration, SimEntryFactory.contextAfter(entry));
    }

    /** Deletes the entries up to this index. */
    void startAfter(long index) {
        if (index <= base().index()) {
            return;
        }
        SnapshotMetadata next = snapshotAt(index);
        entries.subList(0, (int) (index - base().index())).clear();
        configurations.removeIf(entry -> entry.index() <= index);
        base = next;
    }

    void truncateFrom(long index) {
        long keep = Math.max(0, index - base().index() - 1);
        if (keep < entries.size()) {
            entries.subList((int) keep, entries.size()).clear();
        }
        while (!configurations.isEmpty() && configurations.getLast().index() >= index) {
            configurations.removeLast();
        }
    }

    /** @throws IllegalStateException if the entry leaves a gap or overlaps */
    void append(Entry entry) {
        if (entry.index() != lastIndex() + 1) {
            throw new IllegalStateException(entry + " does not follow a log that ends at " + lastIndex());
        }
        entries.add(entry);
        if (entry.configuration() != null) {
            configurations.add(entry);
        }
    }
}
