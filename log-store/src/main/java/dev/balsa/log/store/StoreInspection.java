package dev.balsa.log.store;

import dev.balsa.log.DataDirectory;
import dev.balsa.log.compaction.PrefixInspection;
import dev.balsa.log.directory.JournalMarker;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.journal.JournalInspection;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.recovery.DirectEntryTracker;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.log.segment.SegmentInspection;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/** A read-only view of a data directory that no broker is using, for diagnostic tools. */
public final class StoreInspection implements AutoCloseable {
    private final FileIo io;
    private final StoreLayout layout;
    private final DataDirectory.Identity identity;
    private final int recordedJournals;
    private final List<JournalInspection> journals = new ArrayList<>();

    private StoreInspection(FileIo io, StoreLayout layout, DataDirectory.Identity identity, int recordedJournals) {
        this.io = io;
        this.layout = layout;
        this.identity = identity;
        this.recordedJournals = recordedJournals;
    }

    /**
     * A replica according to its latest journal record.
     *
     * @param journal the number of its journal
     * @param position the checkpointed end of its segments
     * @param sinceLsn its records in earlier frames are superseded
     * @param directEntries entries after {@code position} for which the journal holds only a reference
     */
    public record Replica(
            int journal,
            GroupDescriptor descriptor,
            SegmentPosition position,
            long sinceLsn,
            List<EntryRefs> directEntries) {
        private Replica(int journal, GroupDescriptor descriptor, SegmentPosition position, long sinceLsn) {
            this(journal, descriptor, position, sinceLsn, List.of());
        }

        private Replica with(DirectEntryTracker tracker) {
            return new Replica(journal, descriptor, position, sinceLsn, tracker.after(group(), position, sinceLsn));
        }

        public RaftGroupId group() {
            return descriptor.group();
        }

        /** Name of its directory. */
        public String name() {
            return StoreLayout.directoryName(descriptor.topic(), descriptor.partition());
        }
    }

    /**
     * @param io preferably read-only
     * @throws IOException if the directory is unformatted or unreadable
     */
    public static StoreInspection open(FileIo io, Path directory) throws IOException {
        DataDirectory.Identity identity = DataDirectory.readIdentity(io, directory);
        StoreLayout layout = new StoreLayout(directory);
        StoreInspection store = new StoreInspection(io, layout, identity, JournalMarker.read(io, layout));
        try {
            int count = Math.max(1, JournalMarker.countWithUnrecorded(io, layout, store.recordedJournals));
            for (int number = 0; number < count; number++) {
                store.journals.add(JournalInspection.open(io, layout.journal(number), identity.journalOwner(number)));
            }
            return store;
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }

    public DataDirectory.Identity identity() {
        return identity;
    }

    /** By number. */
    public List<JournalInspection> journals() {
        return List.copyOf(journals);
    }

    /** The name of a journal's directory. */
    public String journalName(int number) {
        return String.valueOf(layout.journal(number).getFileName());
    }

    /** Describes the signs of a lost journal, whose replicas {@link #replicas} would lack. Empty if there are none. */
    public List<String> lostJournals() throws IOException {
        List<String> problems = new ArrayList<>();
        int used = io.list(layout.topics()).isEmpty() ? recordedJournals : Math.max(1, recordedJournals);
        for (int number = 0; number < journals.size(); number++) {
            if (number < used && journals.get(number).isUnused()) {
                problems.add(JournalMarker.missingJournal(layout, number));
            } else if (number >= recordedJournals && !replicas(number).isEmpty()) {
                problems.add(JournalMarker.uncountedJournal(layout, number));
            }
        }
        return problems;
    }

    /** Describes the replicas that have the id or the directory of another one, which prevents a start. */
    public List<String> duplicateReplicas() throws IOException {
        List<String> problems = new ArrayList<>();
        Map<RaftGroupId, Replica> byId = new TreeMap<>();
        Map<String, Replica> byName = new TreeMap<>();
        for (Replica replica : replicas()) {
            Replica sameId = byId.put(replica.group(), replica);
            Replica sameName = byName.put(replica.name(), replica);
            Replica twin = sameId == null ? sameName : sameId;
            if (twin != null) {
                problems.add("the replica of " + replica.name() + " exists both in " + journalName(twin.journal())
                        + " and in " + journalName(replica.journal()) + ", so one journal is a stale copy");
            }
        }
        return problems;
    }

    /** Replicas that exist, by id. */
    public List<Replica> replicas() throws IOException {
        List<Replica> replicas = new ArrayList<>();
        for (int number = 0; number < journals.size(); number++) {
            replicas.addAll(replicas(number));
        }
        return replicas.stream().sorted(Comparator.comparing(Replica::group)).toList();
    }

    private List<Replica> replicas(int journal) throws IOException {
        Map<RaftGroupId, Replica> replicas = new TreeMap<>();
        DirectEntryTracker tracker = new DirectEntryTracker();
        journals.get(journal).frames((frame, records) -> {
            for (JournalRecord record : records) {
                tracker.apply(frame.lsn(), record);
                switch (record) {
                    case JournalRecord.GroupCreated created ->
                        replicas.put(
                                created.group(),
                                new Replica(journal, created.descriptor(), SegmentPosition.EMPTY, frame.lsn()));
                    case JournalRecord.GroupState state ->
                        replicas.put(
                                state.group(),
                                new Replica(journal, state.descriptor(), state.position(), state.sinceLsn()));
                    case JournalRecord.LogReset reset ->
                        replicas.put(
                                reset.group(),
                                new Replica(journal, reset.descriptor(), SegmentPosition.EMPTY, frame.lsn()));
                    case JournalRecord.GroupDropped drop -> replicas.remove(drop.group());
                    case JournalRecord.HardStateSet ignored -> {}
                    case JournalRecord.Entries ignored -> {}
                    case JournalRecord.DirectEntries ignored -> {}
                    case JournalRecord.Truncated ignored -> {}
                    case JournalRecord.CommitHint ignored -> {}
                    case JournalRecord.Checkpoint ignored -> {}
                }
            }
        });
        return replicas.values().stream().map(replica -> replica.with(tracker)).toList();
    }

    /** Receives entries in index order. */
    public interface EntryVisitor {
        void accept(Entry entry) throws IOException;
    }

    /**
     * Reads a replica's whole log: its segments up to the checkpoint, then the journal, including any uncommitted tail.
     */
    public void entries(Replica replica, EntryVisitor visitor) throws IOException {
        try (SegmentInspection segments = segments(replica)) {
            for (SegmentInspection.Segment segment : segments.segments()) {
                if (segment.countedBytes() > 0) {
                    segments.entries(segment, (entry, _) -> visitor.accept(entry));
                }
            }
            // Two passes, since the journal may not fit into memory: the first finds the entries that were not
            // replaced.
            NavigableMap<Long, Integer> terms = new TreeMap<>();
            replay(
                    replica,
                    segments,
                    entry -> terms.put(entry.index(), entry.term()),
                    index -> terms.tailMap(index, true).clear());
            terms.headMap(replica.position().lastIndex(), true).clear();
            replay(
                    replica,
                    segments,
                    entry -> {
                        if (terms.remove(entry.index(), entry.term())) {
                            visitor.accept(entry);
                        }
                    },
                    _ -> {});
        }
    }

    private void replay(Replica replica, SegmentInspection segments, EntryVisitor appended, LongConsumer truncated)
            throws IOException {
        journals.get(replica.journal()).frames((frame, records) -> {
            for (JournalRecord record : records) {
                if (frame.lsn() < replica.sinceLsn() || !record.group().equals(replica.group())) {
                    continue;
                }
                List<Entry> entries = List.of();
                if (record instanceof JournalRecord.Entries inline) {
                    entries = inline.entries();
                } else if (record instanceof JournalRecord.DirectEntries direct) {
                    entries = segments.read(direct.refs());
                } else if (record instanceof JournalRecord.Truncated truncation) {
                    truncated.accept(truncation.fromIndex());
                }
                for (Entry entry : entries) {
                    appended.accept(entry);
                }
            }
        });
    }

    /** Reads the manifest of a replica's compacted prefix. Segments may still hold records below its end. */
    public PrefixInspection compacted(Replica replica) throws IOException {
        return new PrefixInspection(
                io,
                layout.group(replica.descriptor()),
                replica.group(),
                replica.position().prefix().control().logStartOffset());
    }

    /** Opens a replica's segments; the caller closes the result. */
    public SegmentInspection segments(Replica replica) {
        return new SegmentInspection(
                io, layout.group(replica.descriptor()), replica.group(), replica.position(), replica.directEntries());
    }

    @Override
    public void close() throws IOException {
        for (JournalInspection journal : journals) {
            journal.close();
        }
    }
}
