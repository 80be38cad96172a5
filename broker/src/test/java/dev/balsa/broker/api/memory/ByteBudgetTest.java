package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.HeapAccount;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteBudgetTest {
    private final ByteBudget budget = ByteBudget.forSmallAllocations(
            ByteBudget.MIN_LARGE_BYTES, HeapAccount.fixed(1_000), HeapAccount.fixed(Long.MAX_VALUE));

    private static int acquireAll(ByteBudget budget, ByteBudget.Share share) {
        int acquired = 0;
        while (budget.tryAcquire(share, 10)) {
            acquired += 10;
        }
        return acquired;
    }

    @Test
    void nothingGoesOverTheLimit() {
        ByteBudget.Share share = new ByteBudget.Share();
        assertFalse(budget.tryAcquire(share, 1_001));
        assertEquals(0, budget.usedBytes());
        assertTrue(budget.tryAcquire(share, 1_000));
        assertFalse(budget.tryAcquire(new ByteBudget.Share(), 1));
        budget.release(share, 1_000);
        assertEquals(0, budget.usedBytes());
        assertTrue(budget.tryAcquire(new ByteBudget.Share(), 1));
    }

    @Test
    void oneConnectionLeavesHalf() {
        assertEquals(500, acquireAll(budget, new ByteBudget.Share()));
    }

    @Test
    void greedyConnectionsLeaveOneEqualShare() {
        List<ByteBudget.Share> greedy = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            greedy.add(new ByteBudget.Share());
        }
        boolean acquired = true;
        while (acquired) {
            acquired = false;
            for (ByteBudget.Share each : greedy) {
                acquired |= budget.tryAcquire(each, 1);
            }
        }
        assertEquals(900, budget.usedBytes());
        // An empty share may take the remainder.
        assertTrue(budget.tryAcquire(new ByteBudget.Share(), 100));
    }

    @Test
    void smallAllocationsDoNotStarveALargeOne() {
        ByteBudget large = ByteBudget.forLargeAllocations(
                1_200, ByteBudget.MIN_LARGE_BYTES, HeapAccount.fixed(1_200), HeapAccount.fixed(Long.MAX_VALUE));
        for (int i = 0; i < 5; i++) {
            acquireAll(large, new ByteBudget.Share());
        }
        assertTrue(large.usedBytes() <= 1_000 + 2 * 10);
        ByteBudget.Share share = new ByteBudget.Share();
        assertTrue(large.tryAcquire(share, 180));
        assertFalse(large.tryAcquire(share, 1), "the remainder is reserved for empty shares");
    }

    @Test
    void failedAcquireChangesNothing() {
        ByteBudget.Share share = new ByteBudget.Share();
        assertTrue(budget.tryAcquire(share, 400));
        assertFalse(budget.tryAcquire(share, 200));
        assertEquals(400, budget.usedBytes());
        assertEquals(400, share.usedBytes());
        assertTrue(budget.tryAcquire(new ByteBudget.Share(), 600));
    }

    @Test
    void shortageIsReportedOnce() {
        assertFalse(budget.pollShortage());
        assertFalse(budget.tryAcquire(new ByteBudget.Share(), 2_000));
        assertTrue(budget.pollShortage());
        assertFalse(budget.pollShortage());
    }

    @Test
    void exceedingAFairShareIsNoShortage() {
        acquireAll(budget, new ByteBudget.Share());
        assertFalse(budget.pollShortage());
    }
}
