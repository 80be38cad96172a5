package dev.balsa.log;

import dev.balsa.log.file.FileIo;
import dev.balsa.log.file.ParallelIo;
import dev.balsa.raft.GroupId;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Gives the {@link Checkpointer} access to the groups of a store. */
final class CheckpointedGroups implements Checkpointer.Store {
    private final FileIo io;
    private final StoreLayout layout;
    private final Map<GroupId, ReplicaLog> groups;
    private final Map<GroupId, ReplicaLog> droppedGroups;
    private final GroupCommit commit;
    private final SegmentWriter segmentWriter;
    private final ParallelIo syncs;

    /** @param groups a live view, as is {@code droppedGroups} */
    CheckpointedGroups(
            FileIo io,
            StoreLayout layout,
            Map<GroupId, ReplicaLog> groups,
            Map<GroupId, ReplicaLog> droppedGroups,
            GroupCommit commit,
            SegmentWriter segmentWriter,
            ParallelIo syncs) {
        this.io = io;
        this.layout = layout;
        this.groups = groups;
        this.droppedGroups = droppedGroups;
        this.commit = commit;
        this.segmentWriter = segmentWriter;
        this.syncs = syncs;
    }

    @Override
    public Collection<ReplicaLog> groups() {
        return groups.values();
    }

    @Override
    public Collection<ReplicaLog> droppedGroups() {
        return droppedGroups.values();
    }

    @Override
    public void enqueue(ControlRequest request) {
        commit.enqueue(request);
    }

    @Override
    public long activity() {
        return commit.partsDone() + segmentWriter.storedBatches();
    }

    @Override
    public void makeDirectoryDurable(ReplicaLog group) throws IOException {
        if (!group.directoryDurable) {
            makeNamesDurable(List.of(group));
            forceMeta(group);
        }
    }

    @Override
    public void forceInParallel(List<ReplicaLog> batch) throws IOException {
        List<ReplicaLog> created =
                batch.stream().filter(group -> !group.directoryDurable).toList();
        makeNamesDurable(created);
        // Separate from the segments: these fsyncs need no disk space, so any error is a disk failure.
        syncs.map(created, this::forceMeta);
        syncs.map(batch, group -> {
            segmentWriter.force(group);
            return group;
        });
    }

    private ReplicaLog forceMeta(ReplicaLog group) throws IOException {
        MetaFile.force(io, layout.group(group.descriptor()));
        group.directoryDurable = true;
        return group;
    }

    /**
     * Syncs the parent directories once for all existing groups. A new topic can add a thousand groups, and every extra
     * fsync delays the journal.
     */
    private void makeNamesDurable(List<ReplicaLog> created) throws IOException {
        if (created.stream().allMatch(group -> group.nameDurable)) {
            return;
        }
        // Copied before the fsync; a group is registered only after its directory exists.
        List<ReplicaLog> existing = List.copyOf(groups.values());
        io.syncDirectory(layout.topics());
        io.syncDirectory(layout.root());
        existing.forEach(group -> group.nameDurable = true);
    }
}
