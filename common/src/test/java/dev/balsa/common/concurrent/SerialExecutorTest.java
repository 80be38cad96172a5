package dev.balsa.common.concurrent;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SerialExecutorTest {
    private final List<String> events = new ArrayList<>();
    private final SerialExecutor executor = new SerialExecutor(error -> events.add(error.getMessage()));
    private int counter;

    @Test
    void nestedTaskRunsAfterTheCurrentOneEvenIfThatFails() {
        executor.execute(() -> {
            executor.execute(() -> events.add("nested"));
            throw new IllegalStateException("failed");
        });
        assertEquals(List.of("failed", "nested"), events);
    }

    @Test
    void concurrentTasksNeitherOverlapNorGetLost() throws InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        for (int thread = 0; thread < 4; thread++) {
            threads.execute(() -> {
                for (int i = 0; i < 100_000; i++) {
                    executor.execute(() -> counter++);
                }
            });
        }
        threads.shutdown();
        assertTrue(threads.awaitTermination(1, TimeUnit.MINUTES));
        assertEquals(400_000, counter);
    }
}
