package dev.balsa.broker.partition.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Holding;
import java.util.List;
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

    @Test
    void producersThatKeepWritingOutliveTheExpiredOnesOfTheirPartition() {
        var shares = new GrowthShares();
        var owners = new ProducerOwners(/* expiryMs= */ 1_600);
        owners.countIn(shares);
        ProducerState[] kept = new ProducerState[70];
        long index = 0;
        for (long nowMs = 0; nowMs < 20_000; nowMs += 70) {
            for (int id = 0; id <= kept.length; id++) {
                var written = new WrittenBatch(0, 0, 0, nowMs, ++index, 1);
                boolean isKept = id < kept.length;
                owners.onAppended(index, isKept ? "User:greedy" : "User:other");
                owners.onApplied(isKept ? kept[id] : null, written, false);
                if (isKept) {
                    kept[id] = new ProducerState(id, 0, List.of(written));
                }
            }
            owners.expire(nowMs - 1_600);
        }
        assertEquals(new Holding("User:greedy", 70, false), shares.largest(100, 1_000));
        owners.expire(20_000);
        assertEquals(Holding.NONE, shares.largest(100, 1_000));
    }
}
