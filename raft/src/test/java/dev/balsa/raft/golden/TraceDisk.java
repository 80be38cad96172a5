package dev.balsa.raft.golden;

import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;

/** One node's durable state and in-flight writes. Checks the write order that storage relies on. */
final class TraceDisk {
    private final Deque<Persist> inFlight = new ArrayDeque<>();
    private final List<Entry> log = new ArrayList<>();
    private SnapshotMetadata base;
    private HardState hardState = HardState.INITIAL;
    private long storedIndex;
    private long commitHint;

    TraceDisk(Configuration initial) {
        this.base = SnapshotMetadata.initial(initial);
    }

    void write(Persist persist) {
        if (!inFlight.isEmpty() && inFlight.getLast().seq() >= persist.seq()) {
            throw new IllegalStateException(
                    "write " + persist.seq() + " after " + inFlight.getLast().seq());
        }
        inFlight.add(persist);
    }

    boolean isBusy() {
        return !inFlight.isEmpty();
    }

    /** Finishes the oldest write. */
    Persist finishOne() {
        Persist persist = Objects.requireNonNull(inFlight.poll(), "nothing is being written");
        HardState written = persist.hardState();
        if (written != null) {
            hardState = written;
        }
        SnapshotMetadata snapshot = persist.snapshot();
        if (snapshot != null) {
            log.clear();
            base = snapshot;
            storedIndex = snapshot.id().index();
        }
        if (persist.truncateFrom() > 0) {
            log.removeIf(entry -> entry.index() >= persist.truncateFrom());
        }
        for (Entry entry : persist.entries()) {
            if (entry.index() != lastIndex() + 1) {
                throw new IllegalStateException("write " + persist.seq() + " puts " + entry + " after " + log);
            }
            log.add(entry);
        }
        return persist;
    }

    void loseUnfinished() {
        inFlight.clear();
    }

    /** Replaces everything, for scenarios that begin in the middle. */
    void replace(HardState state, List<Entry> entries, long commit) {
        inFlight.clear();
        hardState = state;
        log.clear();
        log.addAll(entries);
        commitHint = commit;
    }

    void stored(long index) {
        storedIndex = index;
    }

    /** Removes entries from the front. */
    SnapshotMetadata startAfter(long index) {
        base = snapshotAt(index);
        log.removeIf(entry -> entry.index() <= index);
        return base;
    }

    SnapshotMetadata base() {
        return base;
    }

    /** The metadata of a snapshot that ends at this index. */
    SnapshotMetadata snapshotAt(long index) {
        if (index == base.id().index()) {
            return base;
        }
        RecoveredLog now = recovered();
        Configuration configuration = base.configuration();
        long configurationIndex = base.configurationIndex();
        for (RecoveredLog.ConfigurationAt at : now.configurations()) {
            if (at.index() <= index) {
                configuration = at.configuration();
                configurationIndex = at.index();
            }
        }
        return new SnapshotMetadata(get(index).id(), configurationIndex, configuration, new byte[0]);
    }

    long storedIndex() {
        return storedIndex;
    }

    /** Whether the entry is in the log or its snapshot. */
    boolean holds(Entry entry) {
        return entry.index() <= base.id().index()
                || (entry.index() <= lastIndex() && get(entry.index()).term() == entry.term());
    }

    long lastIndex() {
        return base.id().index() + log.size();
    }

    private Entry get(long index) {
        return log.get((int) (index - base.id().index()) - 1);
    }

    List<Entry> read(long fromIndex, int maxBytes) {
        List<Entry> read = new ArrayList<>();
        long bytes = 0;
        for (long index = fromIndex; index > base.id().index() && index <= storedIndex; index++) {
            Entry entry = get(index);
            bytes += entry.sizeBytes();
            if (!read.isEmpty() && bytes > maxBytes) {
                break;
            }
            read.add(entry);
        }
        return read;
    }

    List<Entry> log() {
        return log;
    }

    HardState hardState() {
        return hardState;
    }

    RecoveredLog recovered() {
        List<EntryId> terms = new ArrayList<>();
        List<RecoveredLog.ConfigurationAt> configurations = new ArrayList<>();
        int term = base.id().term();
        for (Entry entry : log) {
            if (entry.term() != term) {
                terms.add(entry.id());
                term = entry.term();
            }
            if (entry.kind() == EntryKind.CONFIGURATION) {
                configurations.add(
                        new RecoveredLog.ConfigurationAt(entry.index(), Objects.requireNonNull(entry.configuration())));
            }
        }
        List<Entry> tail =
                log.stream().filter(entry -> entry.index() >= storedIndex).toList();
        return new RecoveredLog(
                hardState,
                base,
                terms,
                configurations,
                tail,
                lastIndex(),
                storedIndex,
                Math.max(commitHint, storedIndex),
                null);
    }
}
