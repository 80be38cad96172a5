package dev.balsa.log.recovery;

import dev.balsa.log.RecoveryReport;
import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.journal.JournalCorruption;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.journal.JournalRecovery;
import dev.balsa.log.replica.EntryTail;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.HardState;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Restores a data directory from its journal: the set of groups, their checkpointed segments and all later records.
 * Idempotent across crashes.
 */
final class StoreRecovery {
    private static final int SLICE_GROUPS = 64;

    private final FileIo io;
    private final StoreLayout layout;
    private final SegmentPool pool;
    private final JournalRecovery journal;
    private final LongAdder tailBytes;
    private final long memoryBytes;
    private final ParallelIo cpuThreads;
    private final ParallelIo ioThreads;

    private final Map<RaftGroupId, JournalRecord.GroupState> alive = new TreeMap<>();
    /** Groups whose latest catalog record is a log reset. */
    private final Map<RaftGroupId, LogPrefix> resets = new TreeMap<>();

    /** Groups whose latest catalog record is a drop, with its LSN. */
    private final Map<RaftGroupId, Long> dropped = new TreeMap<>();

    private final Map<RaftGroupId, GroupReplay> replays = new TreeMap<>();
    private final Set<GroupReplay> replayedInChunk = new LinkedHashSet<>();
    private final List<Path> orphans = new ArrayList<>();
    /** Groups with direct-to-segment entries. */
    private final Set<RaftGroupId> withDirectEntries = new TreeSet<>();
    /** Groups whose directory has a valid meta file. */
    private final Set<RaftGroupId> withMetaFile = new TreeSet<>();

    /**
     * @param memoryBytes journal bytes to replay before committed entries move to segments
     * @param cpuThreads for CPU-bound work
     * @param ioThreads for disk-bound work, such as reading uncached group files
     */
    StoreRecovery(
            FileIo io,
            StoreLayout layout,
            SegmentPool pool,
            JournalRecovery journal,
            LongAdder tailBytes,
            long memoryBytes,
            ParallelIo cpuThreads,
            ParallelIo ioThreads) {
        this.io = io;
        this.layout = layout;
        this.pool = pool;
        this.journal = journal;
        this.tailBytes = tailBytes;
        this.memoryBytes = memoryBytes;
        this.cpuThreads = cpuThreads;
        this.ioThreads = ioThreads;
    }

    /** Replays the journal and returns the groups by id. Nothing may be acknowledged before the journal is resumed. */
    List<RecoveredStore.Group> recover() throws IOException {
        readCatalog();
        io.createDirectories(layout.topics());
        matchDirectories();
        openAll();
        journal.replay(memoryBytes, this::replay, () -> {
            write(List.copyOf(replayedInChunk), GroupReplay::store);
            replayedInChunk.clear();
        });
        return write(List.copyOf(replays.values()), replay -> new RecoveredStore.Group(replay, replay.finish()));
    }

    /** Runs a task that writes segments for each group, in slices that bound the number of open files. */
    private <R> List<R> write(List<GroupReplay> groups, ParallelIo.Task<GroupReplay, R> task) throws IOException {
        List<R> results = new ArrayList<>();
        for (int from = 0; from < groups.size(); from += SLICE_GROUPS) {
            results.addAll(cpuThreads.map(groups.subList(from, Math.min(groups.size(), from + SLICE_GROUPS)), task));
            pool.forceExcess(ioThreads);
        }
        return results;
    }

    private void openAll() throws IOException {
        ConcurrentLinkedQueue<GroupReplay> opened = new ConcurrentLinkedQueue<>();
        try {
            ioThreads.map(List.copyOf(alive.values()), state -> opened.add(open(state)));
        } finally {
            // Register them even after a failure, so that close() releases them.
            opened.forEach(replay -> replays.put(replay.descriptor().group(), replay));
        }
    }

    RecoveryReport report() {
        return new RecoveryReport(
                replays.size(),
                journal.frameCount(),
                journal.isTorn(),
                replays.values().stream().mapToLong(GroupReplay::storedEntries).sum(),
                orphans,
                journal.corruption().size(),
                replays.values().stream()
                        .flatMap(replay -> replay.corruption().stream())
                        .toList());
    }

    void close() throws IOException {
        for (GroupReplay replay : replays.values()) {
            replay.close();
        }
    }

    private void readCatalog() throws IOException {
        if (journal.isUnused()
                && (io.exists(layout.replicaMarker())
                        || !io.list(layout.topics()).isEmpty())) {
            throw new IOException(layout.journal() + " holds no journal, but " + layout.root()
                    + " holds partitions: the journal was removed, and with it votes and acknowledged entries. Put the files back;"
                    + " otherwise start with an empty directory and let the broker join as a new replica.");
        }
        journal.replayCatalog((lsn, record) -> {
            switch (record) {
                // A partition may leave a broker and return with the same id, so the latest record wins.
                case JournalRecord.GroupCreated created -> {
                    alive.put(created.group(), initialState(created.descriptor(), lsn));
                    resets.remove(created.group());
                    dropped.remove(created.group());
                }
                case JournalRecord.GroupState state -> {
                    alive.put(state.group(), state);
                    resets.remove(state.group());
                    dropped.remove(state.group());
                }
                case JournalRecord.LogReset logReset -> {
                    alive.put(logReset.group(), initialState(logReset, lsn));
                    resets.put(logReset.group(), logReset.prefix());
                    dropped.remove(logReset.group());
                }
                case JournalRecord.GroupDropped drop -> {
                    alive.remove(drop.group());
                    resets.remove(drop.group());
                    dropped.put(drop.group(), lsn);
                }
                case JournalRecord.HardStateSet ignored -> {}
                case JournalRecord.Entries ignored -> {}
                case JournalRecord.DirectEntries entries -> withDirectEntries.add(entries.group());
                case JournalRecord.Truncated ignored -> {}
                case JournalRecord.CommitHint ignored -> {}
                case JournalRecord.Checkpoint ignored -> {}
            }
        });
        for (JournalCorruption corruption : journal.corruption()) {
            List<Long> groups = corruption.groups();
            if (groups == null
                    || !groups.stream().allMatch(group -> isSuperseded(new RaftGroupId(group), corruption.lastLsn()))) {
                throw journal.corruptionError();
            }
        }
    }

    /** Whether all of the group's records up to this LSN are superseded. */
    private boolean isSuperseded(RaftGroupId group, long lsn) {
        JournalRecord.GroupState state = alive.get(group);
        return dropped.getOrDefault(group, 0L) > lsn || (state != null && state.sinceLsn() > lsn);
    }

    private static JournalRecord.GroupState initialState(GroupDescriptor descriptor, long lsn) {
        return new JournalRecord.GroupState(descriptor, HardState.INITIAL, SegmentPosition.EMPTY, lsn, 0);
    }

    private static JournalRecord.GroupState initialState(JournalRecord.LogReset logReset, long lsn) {
        return new JournalRecord.GroupState(
                logReset.descriptor(),
                logReset.hardState(),
                SegmentPosition.before(logReset.prefix()),
                lsn,
                logReset.prefix().previous().index());
    }

    /**
     * Completes deletions that a crash interrupted. Call only after the journal is resumed: until then the drop record
     * may exist only in the page cache, and a power cut would revive the group without its files.
     */
    void finishDrops() throws IOException {
        List<String> names = dropped.isEmpty() ? List.of() : io.list(layout.topics());
        for (String name : names) {
            Path directory = layout.topics().resolve(name);
            GroupDescriptor meta = MetaFile.read(io, directory);
            if (meta != null && dropped.containsKey(meta.group())) {
                layout.removeDirectory(io, directory, meta.group());
            }
        }
        for (String name : io.list(layout.dropped())) {
            StoreLayout.deleteDirectory(io, layout.dropped().resolve(name));
        }
    }

    /** Creates the first segment of each reset log. Like drops, only after the journal is resumed. */
    void applyResets() throws IOException {
        for (GroupReplay replay : replays.values()) {
            replay.applyReset(pool, layout.group(replay.descriptor()));
            pool.forceExcess(ioThreads);
        }
    }

    /** Matches directories to groups and moves orphan directories aside. */
    private void matchDirectories() throws IOException {
        Map<String, JournalRecord.GroupState> byName = new TreeMap<>();
        for (JournalRecord.GroupState state : alive.values()) {
            GroupDescriptor descriptor = state.descriptor();
            String name = StoreLayout.directoryName(descriptor.topic(), descriptor.partition());
            var other = byName.put(name, state);
            if (other != null) {
                throw journal.inconsistency(
                        "groups " + other.group() + " and " + state.group() + " both own the directory " + name);
            }
        }
        List<String> names = io.list(layout.topics());
        List<Optional<GroupDescriptor>> metas = ioThreads.map(
                names,
                name -> Optional.ofNullable(MetaFile.read(io, layout.topics().resolve(name))));
        for (int i = 0; i < names.size(); i++) {
            JournalRecord.GroupState owner = byName.get(names.get(i));
            Path directory = layout.topics().resolve(names.get(i));
            GroupDescriptor meta = metas.get(i).orElse(null);
            if (owner == null && meta != null && dropped.containsKey(meta.group())) {
                continue;
            }
            if (owner == null || !belongsTo(owner, meta)) {
                orphans.add(StoreLayout.moveAside(io, directory, layout.orphans()));
            } else if (meta != null) {
                withMetaFile.add(owner.group());
            }
        }
    }

    /** An unreadable meta file does not contradict the journal; one that names another group does. */
    private static boolean belongsTo(JournalRecord.GroupState owner, @Nullable GroupDescriptor meta) {
        return meta == null || meta.equals(owner.descriptor());
    }

    private GroupReplay open(JournalRecord.GroupState state) throws IOException {
        GroupDescriptor descriptor = state.descriptor();
        Path directory = layout.group(descriptor);
        boolean empty = state.position().segmentNumber() < 0;
        boolean exists = io.exists(directory);
        if (!exists && !empty) {
            throw new IOException(directory + " is missing, but the journal says that " + descriptor.group()
                    + " has entries up to index " + state.position().lastIndex()
                    + " there. Put the directory back; otherwise start with an empty data directory and let the broker join as a new"
                    + " replica.");
        }
        if (exists && !withMetaFile.contains(descriptor.group())) {
            MetaFile.write(io, directory, descriptor);
        }
        LogPrefix reset = resets.get(descriptor.group());
        @Nullable SegmentedLog segments = null;
        if (reset == null) {
            segments = SegmentedLog.openToReplay(pool, descriptor.group(), directory, state.position());
            if (withDirectEntries.contains(descriptor.group())) {
                segments.keepDirectEntries();
            }
        }
        GroupReplay.DirectoryCreator creator = () -> {
            if (!exists) {
                layout.createDirectory(io, descriptor);
            }
        };
        return new GroupReplay(state, segments, reset, new EntryTail(tailBytes), journal, creator);
    }

    private void replay(long lsn, JournalRecord record) throws IOException {
        GroupReplay group = replays.get(record.group());
        if (group != null) {
            group.replay(lsn, record);
            replayedInChunk.add(group);
        } else if (!(record instanceof JournalRecord.Checkpoint) && !dropped.containsKey(record.group())) {
            throw journal.inconsistency(
                    "frame " + lsn + " has records of " + record.group() + ", which has no creation record");
        }
    }
}
