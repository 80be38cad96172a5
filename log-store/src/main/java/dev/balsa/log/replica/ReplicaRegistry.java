package dev.balsa.log.replica;

import dev.balsa.log.directory.MetaFile;
import dev.balsa.log.directory.StoreLayout;
import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.log.segment.SegmentPool;
import dev.balsa.log.segment.SegmentPosition;
import dev.balsa.log.segment.SegmentedLog;
import dev.balsa.raft.GroupId;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.runtime.GroupDescriptor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of one store and their directories. Lookups are thread-safe. Callers serialize creations; all other
 * changes run on the background thread.
 */
public final class ReplicaRegistry {
    private final FileIo io;
    private final StoreLayout layout;
    private final SegmentPool pool;
    private final LongAdder tailBytes;
    private final ReplicaLog.Host host;
    private final Map<GroupId, ReplicaLog> groups = new ConcurrentSkipListMap<>();
    private final Map<GroupId, ReplicaLog> droppedGroups = new ConcurrentSkipListMap<>();

    public ReplicaRegistry(FileIo io, StoreLayout layout, SegmentPool pool, LongAdder tailBytes, ReplicaLog.Host host) {
        this.io = io;
        this.layout = layout;
        this.pool = pool;
        this.tailBytes = tailBytes;
        this.host = host;
    }

    public @Nullable ReplicaLog get(GroupId group) {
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

    public void add(ReplicaLog group) {
        groups.put(group.descriptor().group(), group);
    }

    /** Rejects a descriptor that differs from its group's existing one, or whose directory another group owns. */
    public void requireNoConflict(List<GroupDescriptor> descriptors) throws IOException {
        Map<Path, ReplicaLog> owners = new HashMap<>();
        groups.values().forEach(group -> owners.put(layout.group(group.descriptor()), group));
        for (GroupDescriptor descriptor : descriptors) {
            ReplicaLog existing = groups.get(descriptor.group());
            if (existing != null && !existing.descriptor().equals(descriptor)) {
                throw new IOException(
                        descriptor.group() + " already exists as " + existing.descriptor() + ", not as " + descriptor);
            }
            Path directory = layout.group(descriptor);
            ReplicaLog owner = owners.get(directory);
            if (owner != null && owner != existing) {
                throw new IOException("the directory " + directory.getFileName() + " belongs to "
                        + owner.descriptor().group() + "; drop that group before " + descriptor.group()
                        + " is created");
            }
        }
    }

    /**
     * Creates the files before the journal record, so that a failure leaves no record; a crash in between leaves an
     * orphan directory.
     */
    public ReplicaLog createLog(GroupDescriptor descriptor) throws IOException {
        Path directory = layout.group(descriptor);
        if (io.exists(directory)) {
            StoreLayout.moveAside(io, directory, layout.orphans());
        }
        io.createDirectories(directory);
        MetaFile.write(io, directory, descriptor);
        SegmentedLog segments = SegmentedLog.open(pool, descriptor.group(), directory, SegmentPosition.EMPTY);
        return new ReplicaLog(
                descriptor,
                segments,
                new EntryTail(tailBytes),
                RecoveredLog.empty(descriptor.initialConfiguration()),
                Long.MAX_VALUE,
                CheckpointedLog.NONE,
                host);
    }

    /** Replaces the group's segments by an empty log that follows the prefix. */
    public void resetSegments(ReplicaLog group, LogPrefix prefix) throws IOException {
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
        group.drop();
    }

    /** Deletes the files of a dropped group, whose drop record must be durable. */
    public void delete(ReplicaLog group) throws IOException {
        GroupId id = group.descriptor().group();
        group.segments().close();
        group.tail().clear();
        layout.removeDirectory(io, layout.group(group.descriptor()), id);
        droppedGroups.remove(id);
    }

    /** Fsyncs the directory and meta file of a group, unless they are already durable. */
    public void makeDirectoryDurable(ReplicaLog group) throws IOException {
        if (!group.segmentState().directoryDurable) {
            makeNamesDurable(List.of(group));
            forceMeta(group);
        }
    }

    /** As {@link #makeDirectoryDurable}, with the fsyncs in parallel. */
    public void makeDirectoriesDurable(List<ReplicaLog> batch, ParallelIo syncs) throws IOException {
        List<ReplicaLog> created = batch.stream()
                .filter(group -> !group.segmentState().directoryDurable)
                .toList();
        makeNamesDurable(created);
        syncs.map(created, this::forceMeta);
    }

    private ReplicaLog forceMeta(ReplicaLog group) throws IOException {
        MetaFile.force(io, layout.group(group.descriptor()));
        group.segmentState().directoryDurable = true;
        return group;
    }

    /**
     * Syncs the parent directories once for all existing groups. A new topic can add a thousand groups, and every extra
     * fsync delays the journal.
     */
    private void makeNamesDurable(List<ReplicaLog> created) throws IOException {
        if (created.stream().allMatch(group -> group.segmentState().nameDurable)) {
            return;
        }
        // Copied before the fsync; a group is registered only after its directory exists.
        List<ReplicaLog> existing = List.copyOf(groups.values());
        io.syncDirectory(layout.topics());
        io.syncDirectory(layout.root());
        existing.forEach(group -> group.segmentState().nameDurable = true);
    }
}
