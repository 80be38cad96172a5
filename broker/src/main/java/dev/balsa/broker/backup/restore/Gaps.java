package dev.balsa.broker.backup.restore;

import dev.balsa.broker.backup.NeededObject;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PartitionBackup;
import dev.balsa.proto.internal.v1.PrefixBackup;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Builds the entries that stand in for lost records, so that the later ones keep their offsets. */
final class Gaps {
    private Gaps() {}

    /** Returns at least {@code minEntries} consecutive entries that cover the offsets. */
    static List<Entry> entries(
            long firstIndex, long minEntries, int term, long startOffset, long endOffset, long appendTimeMs) {
        List<Entry> entries = new ArrayList<>();
        for (long offset = startOffset; offset < endOffset || entries.size() < minEntries; ) {
            int count = (int) Math.min(Integer.MAX_VALUE, endOffset - offset);
            long index = firstIndex + entries.size();
            entries.add(
                    count == 0
                            ? EntryFrame.control(EntryKind.NOOP, index, term, offset, appendTimeMs, new byte[0])
                            : EntryFrame.gap(index, term, offset, count, appendTimeMs));
            offset += count;
        }
        return entries;
    }

    /** Replaces a chunk of a description by as many entries, since the producer state depends on their number. */
    static byte[] chunk(PartitionBackup backup, int number) throws IOException {
        BackupChunk lost = backup.getChunks(number);
        long firstIndex = number == 0
                ? backup.getFirstIndex()
                : backup.getChunks(number - 1).getEnd();
        long startOffset = number == 0
                ? backup.getFirstOffset()
                : NeededObject.lastEntry(backup.getChunks(number - 1)).nextOffset();
        EntryHeader last = NeededObject.lastEntry(lost);
        var frames = new ByteArrayOutputStream();
        entries(
                        firstIndex,
                        lost.getEnd() - firstIndex,
                        last.term(),
                        startOffset,
                        last.nextOffset(),
                        last.appendTimeMs())
                .forEach(entry -> frames.writeBytes(entry.frame()));
        return frames.toByteArray();
    }

    /** A compacted prefix needs no entries for the offsets that it lacks, but each file must end with a batch. */
    static PrefixBackup without(PrefixBackup prefix, Set<BackupChunk> lost) {
        PrefixBackup.Builder kept = prefix.toBuilder().clearChunks().clearFiles();
        prefix.getChunksList().stream().filter(chunk -> !lost.contains(chunk)).forEach(kept::addChunks);
        NavigableSet<Long> ends =
                kept.getChunksList().stream().map(BackupChunk::getEnd).collect(Collectors.toCollection(TreeSet::new));
        long baseOffset = 0;
        for (PrefixBackup.File file : prefix.getFilesList()) {
            Long end = ends.floor(file.getNextOffset());
            if (end != null && end > baseOffset) {
                kept.addFiles(file.toBuilder().setNextOffset(end));
            }
            baseOffset = file.getNextOffset();
        }
        return kept.build();
    }
}
