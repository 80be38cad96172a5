package dev.balsa.log.replica;

import dev.balsa.log.compaction.PrefixStore;
import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of one journal and their directories. Lookups are thread-safe. Callers serialize creations; all other
 * changes run on the background thread.
 */
public final class ReplicaRegistry {
    private static final long TAIL_BATCH_BYTES = 1 << 20;

    private final FileIo io;
    private final StoreLayout layout;
    private final SegmentPool pool;
    private final LongAdder tailBytes;
    private final ReplicaLog.Host host;
    private final Map<RaftGroupId, ReplicaLog> groups = new ConcurrentSkipListMap<>();
    private final Map<RaftGroupId, ReplicaLog> droppedGroups = new ConcurrentSkipListMap<>();

    private final Map<DirectoryName, ReplicaLog> owners = new ConcurrentHashMap<>();
    private final TopicSizes sizes = new TopicSizes();
    private boolean areNamesDurable;

    private record DirectoryName(String topic, int partition) {
        DirectoryName(GroupDescriptor descriptor) {
            this(descriptor.topic(), descriptor.partition());
        }
    }

    public ReplicaRegistry(FileIo io, StoreLayout layout, SegmentPool pool, LongAdder tailBytes, ReplicaLog.Host host) {
        this.io = io;
        this.layout = layout;
        this.pool = pool;
        this.tailBytes = tailBytes;
        this.host = host;
    }

    public @Nullable ReplicaLog get(RaftGroupId group) {
        return groups.get(group);
    }

    /** A live view, ordered by group id. */
    public Collection<ReplicaLog> groups() {
        return groups.values();
    }

    /** Dropped groups whose files still exist; their drop records must stay in the journal. */
    public Collection<ReplicaLog> droppedGroups() {
        return droppedGroups.values();
    }

    public TopicSizes sizes() {
        return sizes;
    }

    public void add(ReplicaLog group) {
        sizes.onChanged(group);
        groups.put(group.descriptor().group(), group);
        owners.put(new DirectoryName(group.descriptor()), group);
    }

    /** Rejects a descriptor that differs from its group's existing one, or whose directory another group owns. */
    public void requireNoConflict(List<GroupDescriptor> descriptors) throws IOException {

        for (GroupDescriptor descriptor : descriptors) {
            ReplicaLog existing = groups.get(descriptor.group());
            if (existing != null && !existing.descriptor().equals(descriptor)) {
                throw new IOException(
                        descriptor.group() + " already exists as " + existing.descriptor() + ", not as " + descriptor);
            }
            Path directory = layout.group(descriptor);
            ReplicaLog owner = owners.get(new DirectoryName(descriptor));
            if (owner != null && owner != existing) {
                throw new IOException("the directory " + directory.getFileName() + " belongs to "
                        + owner.descriptor().group() + "; drop that group before " + descriptor.group()
                        + " is created");
            }
        }
    }

    /** Whether the group exists here, or a drop that failed has left a group with its id or its directory. */
    public boolean holds(GroupDescriptor descriptor) {
        DirectoryName name = new DirectoryName(descriptor);
        return groups.containsKey(descriptor.group())
                || droppedGroups.containsKey(descriptor.group())
                || droppedGroups.values().stream().anyMatch(log -> name.equals(new DirectoryName(log.descriptor())));
    }

    /** Creates an empty log, which has no files before {@link #createDirectory}. The journal record must follow. */
    public ReplicaLog createLog(GroupDescriptor descriptor) throws IOException {
        Path directory = layout.group(descriptor);
        if (io.exists(directory)) {
            StoreLayout.moveAside(io, directory, layout.orphans());
        }

        SegmentedLog segments = SegmentedLog.open(pool, descriptor.group(), directory, SegmentPosition.EMPTY);
        return new ReplicaLog(
                descriptor,
                segments,
                new PrefixStore(io, directory, descriptor.group()),
                new EntryTail(tailBytes),
                RecoveredLog.empty(descriptor.initialConfiguration()),
                Long.MAX_VALUE,
                CheckpointedLog.NONE,
                host);
    }

    /** Creates the directory of a group that is about to get its first segment; otherwise does nothing. */
    public void createDirectory(ReplicaLog group) throws IOException {
        if (!group.segments().hasSegments()) {
            areNamesDurable = false;
            layout.createDirectory(io, group.descriptor());
        }
    }

    /** Replaces the group's segments by an empty log that follows the prefix. */
    public void resetSegments(ReplicaLog group, LogPrefix prefix) throws IOException {
        createDirectory(group);
        group.segments().close();
        GroupDescriptor descriptor = group.descriptor();
        group.segmentState()
                .onSegmentsReset(
                        prefix, SegmentedLog.resetTo(pool, descriptor.group(), layout.group(descriptor), prefix));
    }

    /** Moves the group to {@link #droppedGroups}. */
    public void drop(ReplicaLog group) {
        droppedGroups.put(group.descriptor().group(), group);
        groups.remove(group.descriptor().group());
        owners.remove(new DirectoryName(group.descriptor()), group);
        group.drop();
        sizes.remove(group);
    }

    /** Deletes the files of a dropped group, whose drop record must be durable. */
    public void delete(ReplicaLog group) throws IOException {
        RaftGroupId id = group.descriptor().group();

        group.segments().close();
        group.compacted().close();
        group.tail().clear();
        layout.removeDirectory(io, layout.group(group.descriptor()), id);
        droppedGroups.remove(id);
    }

    /** Whether the files of the log are kept when it is dropped. */
    public boolean isMarked(ReplicaLog group) throws IOException {
        return StoreLayout.isMarked(io, layout.group(group.descriptor()));
    }

    /**
     * Appends the entries that only the journal has to the segments of a log that is about to be dropped. A replica
     * learns of a commit late, so they may have been acknowledged too. Can be repeated after a disk-full error.
     */
    public void storeTail(ReplicaLog group) throws IOException {
        createDirectory(group);
        group.segmentState().freeze();
        while (true) {
            EntryTail.Front front = group.tail().after(group.segments(), TAIL_BATCH_BYTES);
            if (front.entries().isEmpty()) {
                return;
            }
            front.moveTo(group.segments());
        }
    }

    /** Fsyncs the directory and meta file of a group, unless they are already durable or not needed yet. */
    public void makeDirectoryDurable(ReplicaLog group) throws IOException {
        makeDirectoriesDurable(List.of(group), ParallelIo.sequential());
    }

    /** As {@link #makeDirectoryDurable}, with the fsyncs in parallel. */
    public void makeDirectoriesDurable(List<ReplicaLog> batch, ParallelIo syncs) throws IOException {
        List<ReplicaLog> created = batch.stream()
                .filter(group -> group.segmentState().needsDirectorySync())
                .toList();
        // Once for all new directories: a topic can add a thousand, and every extra fsync delays the journal.
        if (!created.isEmpty() && !areNamesDurable) {
            io.syncDirectory(layout.topics());
            io.syncDirectory(layout.root());
            areNamesDurable = true;
        }
        syncs.map(created, this::forceMeta);
    }

    private ReplicaLog forceMeta(ReplicaLog group) throws IOException {
        MetaFile.force(io, layout.group(group.descriptor()));
        group.segmentState().directoryDurable = true;
        return group;
    }
}
