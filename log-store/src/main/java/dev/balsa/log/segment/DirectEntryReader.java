package dev.balsa.log.segment;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.io.FileHandle;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;

/** Reads the entries that a {@link DirectSegmentWriter} has written. */
final class DirectEntryReader {
    private DirectEntryReader() {}

    static List<Entry> read(SegmentDirectory directory, EntryRefs refs, long fromIndex) throws IOException {
        List<Entry> entries = new ArrayList<>();
        try (OpenFiles.Lease file = directory.lease(directory.log(refs.segmentNumber()))) {
            long at = refs.position();
            for (EntryHeader header : refs.headers()) {
                if (header.index() >= fromIndex) {
                    entries.add(read(file.handle(), header, at));
                }
                at += header.lengthBytes();
            }
        } catch (CorruptEntryException | NoSuchFileException missing) {
            return entries;
        }
        return entries;
    }

    private static Entry read(FileHandle file, EntryHeader header, long at) throws IOException {
        byte[] frame = new byte[header.lengthBytes()];
        int bytes = file.read(ByteBuffer.wrap(frame), at);
        if (bytes < frame.length || !EntryHeader.read(ByteBuffer.wrap(frame), 0).equals(header)) {
            throw new CorruptEntryException("entry " + header.index() + " is no longer at its referenced position");
        }
        return EntryFrame.ofFrame(frame);
    }
}
