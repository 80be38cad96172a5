package dev.balsa.chaos.run;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryFile;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.HistoryWriter;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A later read of a checked topic must return what its final read did. */
class FinalReadDigestTest {
    private static final String PARTITION = "chaos1-0";
    private static final String HAD = PARTITION + " had 3 records up to offset 3, and now has ";

    private FinalReadDigest checked;
    private FinalReadDigest later;

    @BeforeEach
    void readHistory(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("history.jsonl");
        var header = new HistoryHeader(
                "",
                0,
                3,
                List.of(),
                "",
                "",
                false,
                HistoryHeader.MinimumActivity.DEFAULT,
                HistoryHeader.Limits.DEFAULT);
        try (HistoryWriter history = HistoryWriter.create(file, header, () -> 0)) {
            poll(history, PARTITION, false, new long[] {0}, 10);
            history.event(new HistoryEvent.PhaseBegan(HistoryEvent.Phase.FINAL_READ));
            poll(history, PARTITION, false, new long[] {0, 1, 3}, 10, 11, 12);
            poll(history, "chaos1-bulk-0", false, new long[] {0}, 13);
            poll(history, PARTITION, true, new long[] {0, 3}, 10, 12);
            fetchOffset(history, 2);
        }
        checked = FinalReadDigest.of(HistoryFile.open(file), "chaos1");
        later = checked.newRead();
    }

    @Test
    void acceptsOtherBatchesAndALateWrite() {
        poll(later, PARTITION, false, new long[] {0}, 10);
        readAgain(new long[] {1, 3, 4}, 11, 12, 14);

        assertEquals(List.of(), checked.differences(later));
        assertEquals(5, checked.records());
    }

    @Test
    void findsALostRecord() {
        readAgain(new long[] {0, 1}, 10, 11);

        assertEquals(List.of(HAD + "2"), checked.differences(later));
    }

    @Test
    void findsAChangedRecord() {
        readAgain(new long[] {0, 1, 3}, 11, 10, 12);

        assertEquals(List.of(HAD + "different ones"), checked.differences(later));
    }

    @Test
    void findsAMovedRecord() {
        readAgain(new long[] {0, 2, 3}, 10, 11, 12);

        assertEquals(List.of(HAD + "different ones"), checked.differences(later));
    }

    @Test
    void findsAnAbortedRecordThatHasBecomeVisibleAndAChangedOffset() {
        poll(later, PARTITION, false, new long[] {0, 1, 3}, 10, 11, 12);
        poll(later, PARTITION, true, new long[] {0, 1, 3}, 10, 11, 12);
        fetchOffset(later, 1);

        assertEquals(
                List.of(
                        PARTITION + " with read_committed had 2 records up to offset 3, and now has 3",
                        "group billing had the offsets {chaos1-0=2}, and now has {chaos1-0=1}"),
                checked.differences(later));
    }

    @Test
    void aReadOfNothingDiffersInEverything() {
        assertEquals(3, checked.differences(later).size());
    }

    /** Reads these records with read_uncommitted, and everything else as it was. */
    private void readAgain(long[] offsets, long... values) {
        poll(later, PARTITION, false, offsets, values);
        poll(later, PARTITION, true, new long[] {0, 3}, 10, 12);
        fetchOffset(later, 2);
    }

    private static void poll(
            HistoryRecorder history, String partition, boolean readCommitted, long[] offsets, long... values) {
        Request poll = new Request.Poll(null, readCommitted, Request.NO_TRANSACTION);
        var batch = new Response.Batch(partition, Response.NONE, offsets, values);
        history.succeeded(1, history.invoked(1, poll), poll, new Response.Polled(List.of(batch)));
    }

    private static void fetchOffset(HistoryRecorder history, long offset) {
        Request fetch = new Request.Committed("billing", true);
        history.succeeded(1, history.invoked(1, fetch), fetch, new Response.Offsets(Map.of(PARTITION, offset)));
    }
}
