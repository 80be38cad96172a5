package dev.balsa.broker.cluster.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class HaltHistoryTest {
    private final HaltHistory history = new HaltHistory("t-0");

    @Test
    void keepsTheFirstAndTheLastCauseInBoundedSpace() {
        history.onHalted("first", 0);
        history.onHalted("second", 1);
        history.onHalted("third" + "!".repeat(10_000), 2);

        assertTrue(history.describe().contains("t-0 halted 3 times (first; most recently: third"), history::describe);
        assertTrue(history.describe().length() < 1_000);
    }

    @Test
    void remediesAreRenewedADayAfterTheLastHalt() {
        history.onRebuilt();
        while (history.remedy() == HaltHistory.Remedy.REOPEN) {
            history.onReopened();
        }
        history.onHalted("cause", 7);
        assertEquals(HaltHistory.Remedy.NONE, history.remedy());
        assertEquals(7 + HaltHistory.MEMORY.toNanos(), history.expiryNanos());

        history.renew(history.expiryNanos());

        assertEquals(HaltHistory.Remedy.REOPEN, history.remedy());
    }
}
