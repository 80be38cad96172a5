package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class FairExecutorTest {
    private final ClientMemory memory = ClientMemory.withDefaults();
    private final Queue<Runnable> pool = new ArrayDeque<>();
    private final List<String> ran = new ArrayList<>();
    private boolean isShutDown;
    private final FairExecutor fair = new FairExecutor(task -> {
        if (isShutDown) {
            throw new RejectedExecutionException();
        }
        pool.add(task);
    });

    @Test
    void requestsOfOneConnectionDelayAnotherConnectionByOneTask() {
        ClientMemory.Shares busy = new ClientMemory.Shares();
        for (String name : List.of("a1", "a2", "a3")) {
            request(busy).execute(() -> ran.add(name));
        }
        request(new ClientMemory.Shares()).execute(() -> ran.add("b"));
        runPool();
        request(busy).execute(() -> ran.add("a4"));
        runPool();
        assertEquals(List.of("a1", "b", "a2", "a3", "a4"), ran);
    }

    @Test
    void failedTaskDoesNotBlockItsConnection() {
        Executor executor = request(new ClientMemory.Shares());
        executor.execute(() -> {
            throw new IllegalStateException();
        });
        executor.execute(() -> ran.add("next"));
        assertThrows(IllegalStateException.class, this::runPool);
        runPool();
        assertEquals(List.of("next"), ran);
    }

    @Test
    void waitingTasksRunDuringShutdown() {
        Executor executor = request(new ClientMemory.Shares());
        executor.execute(() -> ran.add("first"));
        executor.execute(() -> ran.add("second"));
        isShutDown = true;
        runPool();
        executor.execute(() -> ran.add("third"));
        assertEquals(List.of("first", "second", "third"), ran);
    }

    private Executor request(ClientMemory.Shares connection) {
        return fair.forConnectionOf(new MemoryAccount(memory, connection));
    }

    private void runPool() {
        while (!pool.isEmpty()) {
            pool.remove().run();
        }
    }
}
