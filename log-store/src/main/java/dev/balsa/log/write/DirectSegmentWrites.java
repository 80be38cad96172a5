package dev.balsa.log.write;

import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.segment.DirectSegmentWriter;
import dev.balsa.log.segment.EntryRefs;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Writes entries directly to their segment, to avoid writing most bytes twice. When a few groups make a frame large,
 * their entries go to their final segment positions and the journal stores only references. The segments are fsynced
 * first, so recovery can trust any reference it finds.
 *
 * <p>Small frames are not diverted: a grown file takes several times longer to fsync than the preallocated journal.
 * Journal thread only.
 */
public final class DirectSegmentWrites {
    private final long minFrameBytes;
    private final long minGroupBytes;

    private final DirectWriteSyncer syncs;

    private final Set<ReplicaLog> written = new HashSet<>();

    public DirectSegmentWrites(long minFrameBytes, long minGroupBytes, DirectWriteSyncer syncs) {
        this.syncs = syncs;
        this.minFrameBytes = minFrameBytes;
        this.minGroupBytes = minGroupBytes;
    }

    /** Whether the frame is large enough, and has few enough groups, for direct-to-segment writes. */
    boolean isWorthwhile(FramePlan plan) {
        return plan.bytes() >= minFrameBytes && plan.bytes() >= plan.groupCount() * minGroupBytes;
    }

    /** Resets the state for the next frame. */
    void clear() {
        written.clear();
    }

    /** Whether all of the group's entries in this frame were written directly to its segment. */
    boolean contains(ReplicaLog group) {
        return written.contains(group);
    }

    /**
     * Writes eligible entries durably to their segments and replaces them by references in the frame.
     *
     * @param control the frame's control requests. Their groups are skipped, because segment positions are computed
     *     from the state before the frame
     */
    void divertEntries(FramePlan plan, List<PendingWrite.Part> parts, List<ControlRequest> control) throws IOException {
        if (!isWorthwhile(plan)) {
            return;
        }
        List<ReplicaLog> groups = new ArrayList<>();
        List<DirectWriteSyncer.Append> diverted = new ArrayList<>();
        try {
            for (Map.Entry<ReplicaLog, List<Entry>> append : appends(parts).entrySet()) {
                ReplicaLog group = append.getKey();
                boolean isCandidate =
                        isLarge(append.getValue()) && control.stream().noneMatch(request -> request.affects(group));
                DirectSegmentWriter writer = isCandidate ? openWriter(group) : null;
                if (writer != null) {
                    groups.add(group);
                    diverted.add(new DirectWriteSyncer.Append(writer, append.getValue()));
                }
            }
            List<Optional<EntryRefs>> results = syncs.writeDurably(diverted);
            for (int i = 0; i < groups.size(); i++) {
                ReplicaLog group = groups.get(i);
                results.get(i).ifPresent(refs -> {
                    plan.replaceEntries(
                            new JournalRecord.DirectEntries(group.descriptor().group(), refs));
                    written.add(group);
                });
            }
        } finally {
            for (DirectWriteSyncer.Append append : diverted) {
                append.writer().close();
            }
        }
    }

    /**
     * Opens a writer positioned after the last durable entry, or returns null to use the journal. Recovery reads direct
     * entries only from the last checkpoint's segment, since a later file's name may not be durable.
     */
    private static @Nullable DirectSegmentWriter openWriter(ReplicaLog group) throws IOException {
        if (group.pendingReset() != null) {
            return null;
        }
        long checkpointedSegment = group.checkpointed().segmentNumber();
        DirectSegmentWriter direct = group.segments().openDirectWriter();
        if (direct == null) {
            return null;
        }
        // Entries being moved to segments right now leave a gap here; the next frame can try again.
        boolean isContiguous = direct.segmentNumber() == checkpointedSegment
                && direct.skip(group.tail().range(direct.nextIndex(), Long.MAX_VALUE))
                && direct.nextIndex() == group.journalState().lastDurableIndex() + 1;
        if (!isContiguous) {
            direct.close();
            return null;
        }
        return direct;
    }

    /**
     * Returns the entries of groups that only append. Replacement entries go to the journal, which may still reference
     * the bytes they would overwrite.
     */
    private static Map<ReplicaLog, List<Entry>> appends(List<PendingWrite.Part> parts) {
        Map<ReplicaLog, List<Entry>> entries = new LinkedHashMap<>();
        Set<ReplicaLog> excluded = new HashSet<>();
        for (PendingWrite.Part part : parts) {
            ReplicaLog group = part.pending().group();
            if (part.onlyAppends() && !group.isDropped()) {
                entries.computeIfAbsent(group, any -> new ArrayList<>()).addAll(part.entries());
            } else {
                excluded.add(group);
            }
        }
        entries.keySet().removeAll(excluded);
        return entries;
    }

    private boolean isLarge(List<Entry> entries) {
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.sizeBytes();
        }
        return bytes >= minGroupBytes;
    }
}
