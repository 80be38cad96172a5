package dev.balsa.arch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the heap budget the only class that derives a size from the heap. */
class HeapOwnershipTest {
    private static final Pattern HEAP_SIZE = Pattern.compile(
            "maxMemory\\(\\)|getHeapMemoryUsage|\\.totalBytes\\(\\) */|(?i:platform)(\\(\\))?\\s*\\.heapBytes\\(\\)");

    /** The platform reads the size, and the storage passes it to the budget. The third sizes the page cache by it. */
    private static final Set<String> ALLOWED = Set.of("SystemPlatform.java", "BrokerStorage.java", "NioFileIo.java");

    @Test
    void onlyTheHeapBudgetLearnsTheSizeOfTheHeap() {
        var sources = SourceTree.java().stream()
                .filter(source -> source.path()
                        .toString()
                        .matches("(.*/)?(broker|kafka|raft|log-io|log-store|s3|console|common)/src/main/.*"))
                .filter(source -> !ALLOWED.contains(source.name()))
                .toList();
        assertEquals(List.of(), SourceTree.findAll(sources, HEAP_SIZE));
    }
}
