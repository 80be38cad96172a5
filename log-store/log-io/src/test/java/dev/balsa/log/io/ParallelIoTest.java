package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ParallelIoTest {
    private static List<Integer> numbers(int count) {
        return IntStream.range(0, count).boxed().toList();
    }

    @Test
    void resultsComeInTheOrderOfTheItems() throws IOException {
        for (int threads = 1; threads < 6; threads++) {
            for (int count = 0; count < 12; count++) {
                assertEquals(numbers(count), new ParallelIo(threads).map(numbers(count), item -> item));
            }
        }
    }

    @Test
    void runsTasksConcurrently() throws IOException {
        CountDownLatch both = new CountDownLatch(2);
        assertEquals(List.of(true, true), new ParallelIo(2).map(numbers(2), _ -> {
                    both.countDown();
                    return await(both);
                }));
    }

    @Test
    void sequentialRunsOnCaller() throws IOException {
        List<Thread> threads = new ArrayList<>();
        ParallelIo.sequential().map(numbers(3), _ -> threads.add(Thread.currentThread()));
        assertEquals(List.of(Thread.currentThread(), Thread.currentThread(), Thread.currentThread()), threads);
    }

    /** Slow files are usually adjacent. */
    @Test
    void idleThreadClaimsNextItem() throws IOException {
        CountDownLatch others = new CountDownLatch(4);
        assertEquals(List.of(true, true, true, true, true), new ParallelIo(2).map(numbers(5), item -> {
                    if (item == 0) {
                        return await(others);
                    }
                    others.countDown();
                    return true;
                }));
    }

    @Test
    void failureAwaitsRunningTasksAndCancelsRest() {
        CountDownLatch both = new CountDownLatch(2);
        CountDownLatch failed = new CountDownLatch(1);
        AtomicBoolean otherEnded = new AtomicBoolean();
        AtomicInteger started = new AtomicInteger();
        IOException thrown = assertThrows(
                IOException.class,
                () -> new ParallelIo(2).map(numbers(1_000_000), item -> {
                    started.incrementAndGet();
                    both.countDown();
                    if (item == 0) {
                        assertTrue(await(both));
                        failed.countDown();
                        throw new IOException("no such file");
                    }
                    if (item == 1) {
                        otherEnded.set(await(failed));
                    }
                    return item;
                }));
        assertEquals("no such file", thrown.getMessage());
        assertTrue(otherEnded.get());
        assertTrue(started.get() < 1_000_000, "no task was cancelled");
    }

    /** A caller waits only for started tasks, never for a free worker. */
    @Test
    void nestedCallsDoNotDeadlock() throws IOException {
        ParallelIo threads = new ParallelIo(3);
        List<Integer> sums = threads.map(
                numbers(9),
                item -> threads.map(numbers(9), inner -> item * inner).stream()
                        .mapToInt(Integer::intValue)
                        .sum());
        assertEquals(numbers(9).stream().map(item -> item * 36).toList(), sums);
    }

    private static boolean await(CountDownLatch latch) throws IOException {
        try {
            return latch.await(60, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw new IOException(e);
        }
    }
}
