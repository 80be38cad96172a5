package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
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
}
