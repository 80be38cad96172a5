package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.raft.RaftGroupId;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class SegmentSummaryTest {
    @Test
    void a_segment_may_end_with_any_kind_of_entry() throws CorruptMetadataException {
        for (int code = 1; code <= Byte.MAX_VALUE; code++) {
            SegmentSummary summary = endingWith(code);
            assertEquals(summary, SegmentSummary.decode(ByteBuffer.wrap(summary.encode())), "kind " + code);
        }
    }

    @Test
    void an_unknown_kind_is_corrupt() {
        ByteBuffer encoded = ByteBuffer.wrap(endingWith(128).encode());
        assertThrows(CorruptMetadataException.class, () -> SegmentSummary.decode(encoded));
    }

    private static SegmentSummary endingWith(int kind) {
        SegmentHeader header = new SegmentHeader(new RaftGroupId(7), LogPrefix.EMPTY);
        return new SegmentSummary(
                header,
                1,
                1,
                kind,
                0,
                200,
                0,
                -1,
                5,
                5,
                new ControlState(0, 0),
                List.of(),
                List.of(),
                /* progressBytes= */ kind);
    }
}
