package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.limit.Holder;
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
    void holderWithManyConnectionsDelaysAnotherByFourTasks() {
        for (int i = 0; i < 100; i++) {
            request("User:busy", new ClientMemory.Shares()).execute(() -> ran.add("busy"));
        }
        request("User:quiet", new ClientMemory.Shares()).execute(() -> ran.add("quiet"));
        runPool();

        assertEquals(4, ran.indexOf("quiet"));
        assertEquals(101, ran.size());
    }

    @Test
    void usersOfOneConnectionTakeTurns() {
        var proxy = new ClientMemory.Shares();
        for (int i = 0; i < 100; i++) {
            request("User:busy", proxy).execute(() -> ran.add("busy"));
        }
        request("User:quiet", proxy).execute(() -> ran.add("quiet"));
        runPool();

        assertEquals(1, ran.indexOf("quiet"));
    }

    @Test
    void tasksOfACallKeepTheirOrderAcrossItsLogin() {
        var call = new MemoryAccount(memory, new ClientMemory.Shares());
        Executor steps = fair.forCall(call);
        steps.execute(() -> ran.add("login"));
        call.setHolder(Holder.of("User:shop", ""));
        steps.execute(() -> ran.add("request"));
        assertEquals(1, pool.size());
        runPool();

        assertEquals(List.of("login", "request"), ran);
    }

    private Executor request(String principal, ClientMemory.Shares connection) {
        var account = new MemoryAccount(memory, connection);
        account.setHolder(Holder.of(principal, ""));
        return fair.forConnectionOf(account);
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
