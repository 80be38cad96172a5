package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class MemoryAccountTest {
    private final ClientMemory memory = ClientMemory.of(0, 0, 80);

    /** Opens calls of one byte, each on its own connection, until one is rejected. */
    private int admitted(MemoryAccount.Priority priority) {
        for (int calls = 0; ; calls++) {
            MemoryAccount account = new MemoryAccount(memory, new ClientMemory.Shares());
            account.setPriority(priority);
            if (!account.reserve(1)) {
                return calls;
            }
        }
    }

    @Test
    void longPollsLeaveRoomForHeartbeatsAndBothForWrites() {
        assertEquals(60, admitted(MemoryAccount.Priority.LONG_POLL));
        assertTrue(memory.requests().pollShortage(), "stalled clients must be evicted to admit other polls");
        assertEquals(10, admitted(MemoryAccount.Priority.HEARTBEAT));
        assertEquals(10, admitted(MemoryAccount.Priority.NORMAL));
    }

    @Test
    void memoryIsScarceWhileOneLargeRequestCanBlockAnother() {
        ClientMemory budgets = ClientMemory.withDefaults();
        MemoryAccount stalled = new MemoryAccount(budgets, new ClientMemory.Shares());
        assertTrue(stalled.reserve(17 << 20));
        assertFalse(new MemoryAccount(budgets, new ClientMemory.Shares()).reserve(50 << 20));
        assertTrue(budgets.requests().isScarce());
        stalled.close();
        assertFalse(budgets.requests().isScarce());
    }

    @Test
    void largeRequestsTakeTurnsBesideSmallOnes() {
        ClientMemory budgets = ClientMemory.withDefaults();
        MemoryAccount first = new MemoryAccount(budgets, new ClientMemory.Shares());
        MemoryAccount second = new MemoryAccount(budgets, new ClientMemory.Shares());
        assertTrue(first.reserve(10 << 20) && first.reserve(65 << 20) && first.reserve(10 << 20));
        assertTrue(second.reserve(10 << 20));
        assertFalse(second.reserve(20 << 20));
        first.close();
        assertTrue(second.reserve(65 << 20));
        second.close();
        assertEquals(0, budgets.requests().usedBytes());
    }
}
