package dev.balsa.log.recovery;

import dev.balsa.log.RecoveryReport;
import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.journal.Journal;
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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Restores the groups of one journal: the set of groups, their checkpointed segments and all later records.
 * Idempotent across crashes.
 */
final class StoreRecovery {
    private static final int SLICE_GROUPS = 64;

    private final FileIo io;
    private final StoreLayout layout;
    private final int number;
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
    /** Groups with direct-to-segment entries. */
    private final Set<RaftGroupId> withDirectEntries = new TreeSet<>();

    /**
     * @param memoryBytes journal bytes to replay before committed entries move to segments
     * @param cpuThreads for CPU-bound work
     * @param ioThreads for disk-bound work, such as reading uncached group files
     */
    StoreRecovery(
            FileIo io,
            StoreLayout layout,
            int number,
            SegmentPool pool,
            JournalRecovery journal,
            LongAdder tailBytes,
            long memoryBytes,
            ParallelIo cpuThreads,
            ParallelIo ioThreads) {
        this.io = io;
        this.layout = layout;
        this.number = number;
        this.pool = pool;
        this.journal = journal;
        this.tailBytes = tailBytes;
        this.memoryBytes = memoryBytes;
        this.cpuThreads = cpuThreads;
        this.ioThreads = ioThreads;
    }

    int number() {
        return number;
    }

    SegmentPool pool() {
        return pool;
    }

    /** The groups that exist, after {@link #readCatalog}. */
    List<GroupDescriptor> groups() {
        return alive.values().stream().map(JournalRecord.GroupState::descriptor).toList();
    }

    /** The groups whose latest record in this journal is a drop, after {@link #readCatalog}. */
    Set<RaftGroupId> droppedGroups() {
        return dropped.keySet();
    }

    IOException inconsistency(String detail) {
        return journal.inconsistency(detail);
    }

    /** Makes the replayed frames durable. */
    Journal resume(int journals) throws IOException {
        return journal.resume(journals);
    }

    /** Replays the journal and returns the groups by id. Nothing may be acknowledged before the journal is resumed. */
    List<RecoveredStore.Group> replay(Predicate<RaftGroupId> hasMetaFile) throws IOException {
        openAll(hasMetaFile);
        journal.replay(memoryBytes, this::apply, () -> {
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

    private void openAll(Predicate<RaftGroupId> hasMetaFile) throws IOException {
        ConcurrentLinkedQueue<GroupReplay> opened = new ConcurrentLinkedQueue<>();
        try {
            ioThreads.map(List.copyOf(alive.values()), state -> opened.add(open(state, hasMetaFile)));
        } finally {
            // Register them even after a failure, so that close() releases them.
            opened.forEach(replay -> replays.put(replay.descriptor().group(), replay));
        }
    }

    RecoveryReport report(List<Path> orphans) {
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

    /** Closes the logs, and the journal's files unless it was resumed. */
    void close() throws IOException {
        try (journal) {
            for (GroupReplay replay : replays.values()) {
                replay.close();
            }
        }
    }

    /** Finds the groups that exist. Changes nothing on disk. */
    void readCatalog() throws IOException {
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

    /** Creates the first segment of each reset log. Like drops, only after the journal is resumed. */
    void applyResets() throws IOException {
        for (GroupReplay replay : replays.values()) {
            replay.applyReset(pool, layout.group(replay.descriptor()));
            pool.forceExcess(ioThreads);
        }
    }

    private GroupReplay open(JournalRecord.GroupState state, Predicate<RaftGroupId> hasMetaFile) throws IOException {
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
        if (exists && !hasMetaFile.test(descriptor.group())) {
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

    private void apply(long lsn, JournalRecord record) throws IOException {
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
