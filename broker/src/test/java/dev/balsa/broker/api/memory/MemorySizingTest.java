package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.limit.HeapBudget;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemorySizingTest {
    @ParameterizedTest
    @CsvSource({
        "64, 32, 5, 5",
        "256, 256, 20, 20",
        "1024, 256, 64, 64",
        "4096, 256, 256, 64",
        "2048, 1024, 128, 128",
        "8192, 1024, 512, 256"
    })
    void budgetsFollowTheHeapAndTheDirectMemory(long heapMib, long directMib, long produceMib, long fetchMib) {
        ClientMemory memory = ClientMemory.forMemory(new HeapBudget(heapMib << 20), directMib << 20);
        assertEquals(produceMib << 20, memory.produce().limitBytes());
        assertEquals(fetchMib << 20, memory.responses().limitBytes());
    }
}
