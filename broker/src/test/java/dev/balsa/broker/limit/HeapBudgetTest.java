package dev.balsa.broker.limit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.BrokerCapacity;
import dev.balsa.broker.metadata.MetadataSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HeapBudgetTest {
    private static final long MIB = 1 << 20;

    private static void fill(HeapAccount account) {
        assertTrue(account.tryAdd(Math.max(0, account.freeBytes())) || account.isExhausted());
        assertFalse(account.tryAdd(1));
    }

    private static void fill(HeapBudget heap, HeapUse.Kind kind) {
        Arrays.stream(HeapUse.values()).filter(use -> use.kind() == kind).forEach(use -> fill(heap.account(use)));
    }

    @ParameterizedTest
    @ValueSource(longs = {32, 128, 256, 1_024, 8_192})
    void rowsThatFillInAnyOrderGetTheirGuaranteeAndStayWithinTheTotal(long heapMib) {
        for (int seed = 0; seed < 100; seed++) {
            HeapBudget heap = new HeapBudget(heapMib * MIB, Map.of(HeapUse.STATE_CACHE, (seed + 1) * 100 * MIB));
            List<HeapUse> order = new ArrayList<>(List.of(HeapUse.values()));
            Collections.shuffle(order, new Random(seed));
            long usedBytes = 0;
            for (HeapUse use : order) {
                HeapAccount account = heap.account(use);
                fill(account);
                assertTrue(account.usedBytes() >= account.guaranteedBytes(), use::id);
                usedBytes += account.usedBytes();
            }
            assertTrue(usedBytes <= heap.totalBytes(), "seed " + seed);
            assertTrue(heap.totalBytes() < heapMib * MIB * 5 / 6);
        }
    }

    @Test
    void stateAndCachesLeaveRoomForTheLargestBatch() {
        HeapBudget heap = new HeapBudget(1_024 * MIB);
        fill(heap, HeapUse.Kind.CACHE);
        fill(heap, HeapUse.Kind.STATE);
        assertTrue(heap.account(HeapUse.LARGE_MESSAGES).tryAdd(64 * MIB));
    }

    @Test
    void cacheHasToShrinkBeforeStateIsRejected() {
        HeapBudget heap = new HeapBudget(1_024 * MIB);
        HeapAccount cache = heap.account(HeapUse.STATE_CACHE);
        fill(cache);
        heap.account(HeapUse.REPLICAS).set(400 * MIB);
        assertTrue(cache.freeBytes() < 0);
        assertFalse(heap.account(HeapUse.GROUPS).isExhausted());

        heap.account(HeapUse.REPLICAS).set(0);
        assertEquals(cache.maxBytes(), cache.limitBytes());
    }

    @Test
    void defaultHeapHoldsFiftyThousandReplicas() {
        HeapBudget heap = new HeapBudget(1_024 * MIB);
        fill(heap.account(HeapUse.ENTRY_CACHE));
        heap.account(HeapUse.METADATA).set(50_000L * MetadataSize.PARTITION_BYTES);
        assertTrue(BrokerCapacity.of(heap, Long.MAX_VALUE).maxReplicas() >= 50_000);
    }
}
