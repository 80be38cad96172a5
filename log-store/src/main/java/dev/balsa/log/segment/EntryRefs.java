package dev.balsa.log.segment;

import dev.balsa.log.entry.EntryHeader;
import java.util.ArrayList;
import java.util.List;

/**
 * References to contiguous entries in a segment file, committed or not.
 *
 * @param segmentNumber identifies the file
 * @param position byte position of the first entry
 * @param headers at least one
 */
public record EntryRefs(long segmentNumber, long position, List<EntryHeader> headers) {
    public EntryRefs {
        headers = List.copyOf(headers);
        if (headers.isEmpty()) {
            throw new IllegalArgumentException("at least one entry is required");
        }
    }

    public long firstIndex() {
        return headers.getFirst().index();
    }

    public long lastIndex() {
        return headers.getLast().index();
    }

    /** Returns one reference per entry. */
    public List<EntryRefs> split() {
        List<EntryRefs> refs = new ArrayList<>();
        long at = position;
        for (EntryHeader header : headers) {
            refs.add(new EntryRefs(segmentNumber, at, List.of(header)));
            at += header.lengthBytes();
        }
        return refs;
    }

    public long sizeBytes() {
        return headers.stream().mapToLong(EntryHeader::lengthBytes).sum();
    }
}
