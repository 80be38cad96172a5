package dev.balsa.chaos.simulated;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Finds the entries of a segment file whose terms their neighbors do not imply. */
final class TermStarts {
    private TermStarts() {}

    /** Returns the file position of the first entry of each term, and of the file. */
    static List<Integer> positions(byte[] segment) {
        ByteBuffer bytes = ByteBuffer.wrap(segment);
        List<Integer> positions = new ArrayList<>();
        int term = 0;
        int position = 0;
        while (position + EntryFrame.HEADER_BYTES <= segment.length) {
            try {
                EntryHeader header = EntryHeader.read(bytes, position);
                if (header.term() != term) {
                    positions.add(position);
                }
                term = header.term();
                position += header.lengthBytes();
            } catch (CorruptEntryException noEntry) {
                if (term > 0) {
                    break;
                }
                // Still in the segment header.
                position++;
            }
        }
        return positions;
    }
}
