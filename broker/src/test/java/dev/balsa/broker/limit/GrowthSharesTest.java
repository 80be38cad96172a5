package dev.balsa.broker.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class GrowthSharesTest {
    private static final long MAX = 1_000;

    private GrowthShares shares = new GrowthShares();
    private long used;

    private int fill(String holder) {
        int added = 0;
        for (; used < MAX && shares.admits(holder, 1, used, MAX); used++, added++) {
            shares.add(holder, 1);
        }
        return added;
    }

    @Test
    void eachHolderGetsThreeQuartersOfTheRestAndAnonymousClientsAll() {
        assertEquals(750, fill("a"), 1);
        assertEquals(new Holding("a", used, true), shares.largest(used, MAX));
        assertEquals(187, fill("b"), 1);
        fill(FairShares.ANONYMOUS);
        assertEquals(MAX, used);
    }

    @Test
    void restartGivesAHolderANinthOfTheRest() {
        fill("a");
        shares = new GrowthShares();
        assertEquals(27, fill("a"), 1);
        assertTrue(shares.largest(used, MAX).isNearShare());
        assertTrue(fill("b") > 20);
    }

    @Test
    void expiryGivesTheShareBack() {
        fill("a");
        used /= 2;
        shares.add("a", -used);
        assertEquals(375, fill("a"), 2);
    }

    @Test
    void tallyOfManyHoldersKeepsTheLargeOnes() {
        var tally = new Tally(shares::add, 8);
        tally.add("a", 100);
        for (int i = 0; i < 500; i++) {
            tally.add("small" + i, 1);
        }
        assertEquals(100, shares.largest(600, MAX).used());
        tally.add("a", -200);
        tally.shrinkTo(0);
        assertEquals(Holding.NONE, shares.largest(600, MAX));
    }

    @Test
    void overdraftIsForSmallHoldersAndEndsAtTwiceTheLimit() {
        fill("a");
        assertFalse(shares.admitsOverdraft("a", 1, MAX, MAX));
        assertFalse(shares.admitsOverdraft(FairShares.ANONYMOUS, 1, MAX, MAX));
        assertTrue(shares.admitsOverdraft("b", 1, MAX * 3 / 2, MAX));
        assertFalse(shares.admitsOverdraft("b", 1, 2 * MAX, MAX));
    }
}
