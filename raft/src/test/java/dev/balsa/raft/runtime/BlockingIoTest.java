package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class BlockingIoTest {
    private final ArrayDeque<Runnable> pool = new ArrayDeque<>();
    private final List<String> called = new ArrayList<>();
    private boolean isPoolFull;
    private final BlockingIo reads = new BlockingIo(this::submit, Runnable::run, 1);

    private void submit(Runnable task) {
        if (isPoolFull) {
            throw new RejectedExecutionException();
        }
        pool.add(task);
    }

    private boolean read(String name) {
        return reads.submit(() -> {}, failure -> called.add(name + " read"));
    }

    /** Queues a read that requeues itself if rejected. */
    private void waitToRead(int group) {
        reads.whenAvailable(new RaftGroupId(group), () -> {
            called.add(group + " called");
            if (!read("" + group)) {
                waitToRead(group);
            }
        });
    }

    @Test
    void runsWaitersInOrderWithMetadataFirst() {
        assertTrue(read("first"));
        assertFalse(read("second"));
        waitToRead(5);
        waitToRead(6);
        waitToRead(0);
        assertEquals(List.of(), called);
        while (!pool.isEmpty()) {
            pool.remove().run();
        }
        assertEquals(List.of("first read", "0 called", "0 read", "5 called", "5 read", "6 called", "6 read"), called);
    }

    @Test
    void rejectedWaiterRetriesAfterNextCompletion() {
        assertTrue(read("first"));
        waitToRead(5);
        waitToRead(6);
        isPoolFull = true;
        pool.remove().run();
        assertEquals(List.of("first read", "5 called", "6 called"), called);
        isPoolFull = false;
        called.clear();
        assertTrue(read("second"));
        while (!pool.isEmpty()) {
            pool.remove().run();
        }
        assertEquals(List.of("second read", "5 called", "5 read", "6 called", "6 read"), called);
    }

    @Test
    void wrongEntriesAndExceptionsAreFailures() {
        Entry second = new Entry(2, 1, EntryKind.DATA, new byte[0], null);
        assertTrue(reads.submitRead(() -> List.of(second), 1, (_, failure) -> called.add(failure.getMessage())));
        pool.remove().run();
        assertTrue(reads.submit(
                () -> {
                    throw new IllegalStateException("a bug");
                },
                failure -> called.add(failure.getMessage())));
        pool.remove().run();
        assertEquals(
                List.of("entry 2 was read where 1 was expected", "java.lang.IllegalStateException: a bug"), called);
    }
}
