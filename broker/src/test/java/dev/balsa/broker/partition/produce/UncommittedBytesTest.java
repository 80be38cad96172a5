package dev.balsa.broker.partition.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.HeapAccount;
import org.junit.jupiter.api.Test;

class UncommittedBytesTest {
    private final UncommittedBytes bytes = new UncommittedBytes(HeapAccount.fixed(1_000));

    /** Acquires as many bytes as one partition may hold. */
    private long fill(long ownBytes) {
        long own = ownBytes;
        while (bytes.hasCapacity(own, 10)) {
            bytes.add(10);
            own += 10;
        }
        return own;
    }

    @Test
    void aPartitionThatDoesNotCommitLeavesHalf() {
        assertEquals(500, fill(0));
        assertTrue(bytes.hasCapacity(0, 500));
        assertFalse(bytes.hasCapacity(0, 501));
    }

    @Test
    void reservesCapacityForIdlePartition() {
        for (int i = 0; i < 20; i++) {
            if (bytes.hasCapacity(1, 10)) {
                fill(1);
            }
        }
        assertTrue(bytes.hasCapacity(0, 160));
        assertFalse(bytes.hasCapacity(1, 10));
    }

    @Test
    void commitReleasesCapacity() {
        long stuck = fill(0);
        long other = fill(0);
        assertTrue(stuck > other && other > 0);
        bytes.add(-stuck);
        assertTrue(bytes.hasCapacity(other, 10));
    }
}
