package dev.balsa.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.protocol.Chunks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ChunksTest {
    @Test
    void aChunkStartsAfterAllOfThePreviousOne() {
        List<CompletableFuture<Integer>> started = new ArrayList<>();
        Supplier<CompletableFuture<Integer>> operation = () -> {
            started.add(new CompletableFuture<>());
            return started.getLast();
        };
        CompletableFuture<List<Integer>> results = Chunks.run(Collections.nCopies(3, operation), 2);
        started.get(1).complete(1);
        assertEquals(2, started.size());
        started.get(0).complete(0);
        started.get(2).complete(2);
        assertEquals(List.of(0, 1, 2), results.resultNow());
    }
}
