package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.limit.FairShares;
import org.junit.jupiter.api.Test;

class ProducerSharesTest {
    @Test
    void floodOfUnsavedProducersDelaysOnlyItsPrincipal() {
        var budget = new ProducerBudget(/* cacheBytes= */ 0, /* unsavedBytes= */ 160_000, /* maxRows= */ 1 << 20);
        ProducerBudget.Share replica = budget.new Share();
        int rows = 0;
        while (budget.admit("User:greedy", false) == null) {
            rows++;
            replica.set(160L * rows, rows);
        }
        assertEquals(750, rows, 5);
        assertNull(budget.admit("User:other", false));
        replica.set(0, rows);
        assertNull(budget.admit("User:greedy", false));
        assertEquals(1, budget.limits().getLast().rejections());
    }

    @Test
    void producersOfFollowedPartitionsDoNotKeepOutASmallPrincipal() {
        var budget = new ProducerBudget(/* cacheBytes= */ 1 << 20, /* unsavedBytes= */ 1 << 20, /* maxRows= */ 1_000);
        budget.new Share().set(0, 1_500);
        assertNull(budget.admit("User:other", false));
        assertNotNull(budget.admit(FairShares.ANONYMOUS, false));
    }
}
