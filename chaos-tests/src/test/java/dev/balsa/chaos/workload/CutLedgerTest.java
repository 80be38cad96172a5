package dev.balsa.chaos.workload;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.DiscardedHistory;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.proto.v1.Record;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Transaction 9 writes value 1 to a-0 and value 2 to a-1, and commits an offset. All is acknowledged at 100 ms. */
class CutLedgerTest {
    private static final long BEFORE_MS = 50;
    private static final long AFTER_MS = 150;
    private static final PartitionContents EMPTY = new PartitionContents(0, 0, new TreeMap<>(), new TreeMap<>());
    private static final Map<String, PartitionContents> WHOLE = topic(one(1, true), one(2, true));
    private static final Map<String, PartitionContents> ABORTED = topic(one(1, false), one(2, false));

    private final CutLedger ledger = new CutLedger(new DiscardedHistory(), () -> 100, new Rollbacks(), new Coverage());

    CutLedgerTest() {
        Response sent = new Response.Sent(AckLevel.ALL, 1, new long[] {0});
        run(new Request.Send("a-0", AckLevel.ALL, true, new long[] {1}, 9), sent);
        run(new Request.Send("a-1", AckLevel.ALL, true, new long[] {2}, 9), sent);
        run(new Request.SendOffsets(9, "processor", Map.of("a-0", 1L)), new Response.Done());
        run(new Request.EndTransaction(9, true), new Response.Done());
        run(new Request.Commit("readers", "member", Map.of("a-0", 1L), false), new Response.Done());
    }

    @Test
    void transactionIsWholeOrAbsent() {
        assertEquals(List.of(), ledger.wrongRecords(WHOLE, AFTER_MS));
        assertEquals(List.of(), ledger.wrongRecords(topic(one(1, false), EMPTY), BEFORE_MS));
        assertWrong(1, ledger.wrongRecords(topic(one(1, true), one(2, false)), BEFORE_MS));
        assertWrong(1, ledger.wrongRecords(topic(one(1, true), EMPTY), BEFORE_MS));
        assertWrong(1, ledger.wrongRecords(topic(one(3, false), EMPTY), BEFORE_MS));
    }

    @Test
    void earlierAcknowledgementsAreKept() {
        assertWrong(1, ledger.wrongRecords(ABORTED, AFTER_MS));
        assertWrong(3, ledger.wrongRecords(topic(EMPTY, EMPTY), AFTER_MS));
        assertWrong(0, ledger.wrongOffsets(WHOLE, BEFORE_MS, AFTER_MS, "readers", Map.of()));
        assertWrong(1, ledger.wrongOffsets(WHOLE, AFTER_MS, AFTER_MS, "readers", Map.of()));
    }

    @Test
    void offsetsMatchRecords() {
        assertWrong(0, ledger.wrongOffsets(WHOLE, BEFORE_MS, AFTER_MS, "processor", Map.of("a-0", 1L)));
        assertWrong(1, ledger.wrongOffsets(WHOLE, BEFORE_MS, AFTER_MS, "processor", Map.of()));
        assertWrong(1, ledger.wrongOffsets(ABORTED, BEFORE_MS, AFTER_MS, "processor", Map.of("a-0", 1L)));
        assertWrong(1, ledger.wrongOffsets(topic(EMPTY, EMPTY), BEFORE_MS, AFTER_MS, "readers", Map.of("a-0", 1L)));
    }

    @Test
    void restoreIsPrefixOfOriginal() {
        assertWrong(0, one(1, false).differencesFrom(one(1, true), false, new Coverage()));
        assertWrong(1, one(1, true).differencesFrom(one(1, false), false, new Coverage()));
        assertWrong(1, one(2, true).differencesFrom(one(1, true), true, new Coverage()));
        assertWrong(1, one(1, true).differencesFrom(EMPTY, false, new Coverage()));
    }

    @Test
    void compactedRestoreKeepsTheLatestRecordOfAKey() {
        PartitionContents lacking = new PartitionContents(0, 1, new TreeMap<>(), new TreeMap<>());
        assertWrong(1, lacking.differencesFrom(one(1, true), true, new Coverage()));
        assertWrong(0, one(1, true).differencesFrom(lacking, true, new Coverage()));
    }

    private void run(Request request, Response response) {
        ledger.succeeded(1, ledger.invoked(1, request), request, response);
    }

    private static void assertWrong(int count, List<String> wrong) {
        assertEquals(count, wrong.size(), wrong::toString);
    }

    private static Map<String, PartitionContents> topic(PartitionContents first, PartitionContents second) {
        return Map.of("a-0", first, "a-1", second);
    }

    private static PartitionContents one(long value, boolean isCommitted) {
        NavigableMap<Long, Record> all = new TreeMap<>(Map.of(
                0L,
                Record.newBuilder()
                        .setValue(ByteString.copyFrom(RecordValue.encode(value)))
                        .build()));
        return new PartitionContents(0, 1, all, isCommitted ? all : new TreeMap<>());
    }
}
