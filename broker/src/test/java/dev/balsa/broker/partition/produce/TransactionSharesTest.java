package dev.balsa.broker.partition.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holding;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TransactionSharesTest {
    private static final String GREEDY = "User:greedy";
    private static final String OTHER = "User:other";

    @Test
    void principalLeavesRoomForOpenTransactions() {
        var shares = new OpenTransactionShares();
        int open = 0;
        while (shares.admits(GREEDY, open, 100)) {
            shares.onOpened(open++, GREEDY);
        }
        assertEquals(75, open);
        assertTrue(shares.admits(OTHER, open, 100));
        assertEquals(GREEDY, shares.onEnded(0));
        assertTrue(shares.admits(GREEDY, open - 1, 100));
    }

    @Test
    void abortedTransactionsOfOnePrincipalStopOnlyItsOwn() {
        var memory = new AbortedMemory(HeapAccount.fixed(40_000));
        List<AbortedMemory.Share> partitions =
                Stream.generate(() -> memory.new Share()).limit(8).toList();
        for (AbortedMemory.Share partition : partitions) {
            for (int bytes = 5; partition.check(GREEDY) == null; bytes += 5) {
                partition.onAborted(GREEDY);
                partition.set(bytes);
            }
        }
        partitions.forEach(partition -> assertNull(partition.check(OTHER)));
        assertEquals(GREEDY, memory.limit().largest().holder());
        partitions.forEach(partition -> partition.set(10));
        partitions.forEach(partition -> assertNull(partition.check(GREEDY)));
    }

    @Test
    void retentionReleasesAbortedTransactionsFromTheirOwnPrincipal() {
        var memory = new AbortedMemory(HeapAccount.fixed(400_000));
        AbortedMemory.Share kept = memory.new Share();
        AbortedMemory.Share brief = memory.new Share();
        abort(kept, GREEDY, 0, 40_000);
        for (int i = 0; i < 200; i++) {
            abort(brief, OTHER, 0, 1_000);
            brief.set(0);
        }
        assertEquals(new Holding(GREEDY, 40_000, false), memory.limit().largest());
    }

    @Test
    void retentionReleasesTheOldestAbortedTransactionsOfAPartition() {
        var memory = new AbortedMemory(HeapAccount.fixed(400_000));
        AbortedMemory.Share partition = memory.new Share();
        partition.set(10_000);
        abort(partition, OTHER, 10_000, 30_000);
        abort(partition, GREEDY, 30_000, 40_000);
        partition.set(30_000);
        assertEquals(new Holding(OTHER, 20_000, false), memory.limit().largest());
        partition.set(10_000);
        assertEquals(GREEDY, memory.limit().largest().holder());
    }

    private static void abort(AbortedMemory.Share partition, String owner, int fromBytes, int toBytes) {
        for (int bytes = fromBytes + 5; bytes <= toBytes; bytes += 5) {
            partition.onAborted(owner);
            partition.set(bytes);
        }
    }
}
