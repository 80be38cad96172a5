package dev.balsa.log;

import dev.balsa.log.file.DiskFull;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.segment.EntryPlaces;
import dev.balsa.log.segment.PlaceWriter;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Spares the disk from writing most bytes twice, once to the journal and once to a segment. If few groups make a frame large, their entries go
 * to where they will stand in segments, and the journal says only where that is. It does so after they were synced there, so that recovery
 * may believe whatever frame it finds. A small frame is better off without: a file that has grown takes several times as long to sync as the
 * journal, which never grows. Journal thread.
 */
final class InPlaceWrites {
    private final long minFrameBytes;
    private final long minGroupBytes;

    private final PlacedSyncs syncs;

    private final Set<GroupStorage> written = new HashSet<>();

    InPlaceWrites(LogStoreSettings settings, PlacedSyncs syncs) {
        this.syncs = syncs;
        this.minFrameBytes = settings.inPlaceFrameBytes();
        this.minGroupBytes = settings.inPlaceGroupBytes();
    }

    /** Whether so few groups make the frame large that most of it is going to be written in its place. */
    boolean isWorthwhile(FramePlan plan) {
        return plan.bytes() >= minFrameBytes && plan.bytes() >= plan.groupCount() * minGroupBytes;
    }

    /** Nothing is in place of what the next frame will hold. */
    void clear() {
        written.clear();
    }

    /** Whether the group's entries of this frame are in their place, all of them. */
    boolean hold(GroupStorage group) {
        return written.contains(group);
    }

    /**
     * Takes entries out of a frame and leaves word of where they are. They are durable on return.
     *
     * @param control what else is in the frame. Its groups keep their entries there: places are chosen by what was known before the frame
     */
    void takeFrom(FramePlan plan, List<PendingWrite.Part> parts, List<ControlRequest> control) throws IOException {
        if (!isWorthwhile(plan)) {
            return;
        }
        List<PlaceWriter> writers = new ArrayList<>();
        try {
            for (Map.Entry<GroupStorage, List<Entry>> one : appends(parts).entrySet()) {
                GroupStorage group = one.getKey();
                boolean isCandidate =
                        isLarge(one.getValue()) && control.stream().noneMatch(request -> request.isAbout(group));
                PlaceWriter writer = isCandidate ? places(group) : null;
                if (writer != null) {
                    writers.add(writer);
                    write(group, one.getValue(), writer, plan);
                }
            }
            syncs.force(writers);
        } finally {
            for (PlaceWriter writer : writers) {
                writer.close();
            }
        }
    }

    /**
     * For what comes behind the last durable entry; null if it is to go to the journal. The next start looks for entries only in the segment
     * of the last checkpoint: of a later one not even the file's name need be durable.
     */
    private static @Nullable PlaceWriter places(GroupStorage group) throws IOException {
        if (group.restartAt() != null) {
            return null;
        }
        long checkpointedSegment = group.checkpointed().baseOffset();
        PlaceWriter places = group.segments().placesBehindEnd();
        if (places == null) {
            return null;
        }
        // Entries that leave memory just now are missing here. Then the next frame can do it.
        boolean isNext = places.baseOffset() == checkpointedSegment
                && places.skip(group.tail().range(places.nextIndex(), Long.MAX_VALUE))
                && places.nextIndex() == group.lastDurableIndex() + 1;
        if (!isNext) {
            places.close();
            return null;
        }
        return places;
    }

    private void write(GroupStorage group, List<Entry> entries, PlaceWriter writer, FramePlan plan) throws IOException {
        @Nullable EntryPlaces places;
        try {
            places = writer.write(entries);
        } catch (IOException failed) {
            // The journal has its room already. What was written means nothing to anybody.
            DiskFull.required(failed);
            return;
        }
        if (places != null) {
            plan.replaceEntries(
                    new JournalRecord.EntriesInPlace(group.descriptor().group(), places));
            written.add(group);
        }
    }

    /** The entries of groups that only append. What replaces others goes to the journal: it may still need what stands in their place. */
    private static Map<GroupStorage, List<Entry>> appends(List<PendingWrite.Part> parts) {
        Map<GroupStorage, List<Entry>> entries = new LinkedHashMap<>();
        Set<GroupStorage> others = new HashSet<>();
        for (PendingWrite.Part part : parts) {
            GroupStorage group = part.of().group();
            if (part.onlyAppends() && !group.isDropped()) {
                entries.computeIfAbsent(group, any -> new ArrayList<>()).addAll(part.entries());
            } else {
                others.add(group);
            }
        }
        entries.keySet().removeAll(others);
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
