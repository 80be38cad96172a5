package dev.balsa.chaos.simulated;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Finds the first entry of each term in the segments of one log. Its neighbors do not imply its term. */
final class TermStarts {
    private int term;
    private long nextIndex = 1;

    /**
     * Returns the file positions in the log's next segment. There are none after a gap or a deleted prefix, since other
     * replicas may have deleted more.
     */
    List<Integer> positionsIn(byte[] segment) {
        ByteBuffer bytes = ByteBuffer.wrap(segment);
        List<Integer> positions = new ArrayList<>();
        int position = 0;
        while (position + EntryFrame.HEADER_BYTES <= segment.length) {
            try {
                EntryHeader header = EntryHeader.read(bytes, position);
                if (header.index() != nextIndex) {
                    break;
                }
                if (header.term() != term) {
                    positions.add(position);
                }
                term = header.term();
                nextIndex++;
                position += header.lengthBytes();
            } catch (CorruptEntryException noEntry) {
                // Usually still in the segment header.
                position++;
            }
        }
        return positions;
    }
}
