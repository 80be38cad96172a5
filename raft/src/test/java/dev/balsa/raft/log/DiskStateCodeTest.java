package dev.balsa.raft.log;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class DiskStateCodeTest {
    @Test
    void everyStateHasItsOwnCode() {
        assertEquals(0, DiskState.HEALTHY.code());
        for (DiskState.Capacity capacity : DiskState.Capacity.values()) {
            for (int flags = 0; flags < 8; flags++) {
                DiskState state = new DiskState(capacity, (flags & 1) != 0, (flags & 2) != 0, (flags & 4) != 0);
                assertEquals(state, DiskState.ofCode(state.code()));
            }
        }
    }
}
