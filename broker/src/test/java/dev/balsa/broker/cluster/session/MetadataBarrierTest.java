package dev.balsa.broker.cluster.session;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.testing.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataBarrierTest {
    private final ManualClock clock = new ManualClock();
    private final List<CompletableFuture<Long>> reads = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private final List<Task> tasks = new ArrayList<>();
    private final MetadataBarrier barrier = new MetadataBarrier(
            () -> image, clock, (task, delayNanos) -> tasks.add(new Task(clock.nanos() + delayNanos, task)));

    private record Task(long dueNanos, Runnable action) {}

    @BeforeEach
    void connect() {
        barrier.connect(() -> {
            reads.add(new CompletableFuture<>());
            return reads.getLast();
        });
    }

    private void advanceMs(long ms) {
        clock.advanceMs(ms);
        for (int i = 0; i < tasks.size(); ) {
            if (tasks.get(i).dueNanos() <= clock.nanos()) {
                tasks.remove(i).action().run();
            } else {
                i++;
            }
        }
    }

    @Test
    void currentBrokerPassesWithoutDelayAndLeavesNoTask() {
        CompletableFuture<Boolean> isCurrent = barrier.await();
        barrier.await().cancel(false);
        advanceMs(0);
        reads.getFirst().complete(0L);
        advanceMs(0);
        assertTrue(isCurrent.resultNow());
        advanceMs(10);
        assertEquals(List.of(), tasks);
        assertEquals(1, reads.size());
    }

    @Test
    void failedReadFailsItsCallersAndDelaysTheNextRead() {
        CompletableFuture<Boolean> first = barrier.await();
        advanceMs(0);
        CompletableFuture<Boolean> second = barrier.await();
        reads.getFirst().completeExceptionally(new IllegalStateException("no controller"));
        advanceMs(0);
        assertFalse(first.resultNow());
        assertEquals(1, reads.size());
        advanceMs(50);
        reads.getLast().complete(0L);
        advanceMs(0);
        assertTrue(second.resultNow());
    }

    @Test
    void lateResponseConfirmsNoCaller() {
        CompletableFuture<Boolean> first = barrier.await();
        advanceMs(0);
        CompletableFuture<Boolean> second = barrier.await();
        advanceMs(3_000);
        advanceMs(50);
        reads.getFirst().complete(0L);
        advanceMs(50);
        assertFalse(first.resultNow());
        assertFalse(second.isDone());
    }

    @Test
    void waitsUntilTheControllersVersionIsApplied() {
        CompletableFuture<Boolean> isCurrent = barrier.await();
        advanceMs(50);
        reads.getFirst().complete(7L);
        advanceMs(50);
        assertFalse(isCurrent.isDone());
        image = new ImageBuilder(image).version(7).image();
        advanceMs(50);
        assertTrue(isCurrent.resultNow());
    }

    @Test
    void callerNeverSharesAReadThatBeganEarlier() {
        CompletableFuture<Boolean> first = barrier.await();
        advanceMs(50);
        List<CompletableFuture<Boolean>> later = List.of(barrier.await(), barrier.await());
        reads.getFirst().complete(0L);
        advanceMs(50);
        assertTrue(first.resultNow());
        assertTrue(later.stream().noneMatch(CompletableFuture::isDone));
        assertEquals(2, reads.size());
    }

    @Test
    void reportsABlockageThatOutlastsAnElection() {
        for (int attempt = 1; attempt <= 4; attempt++) {
            assertFalse(barrier.isBlocked());
            CompletableFuture<Boolean> isCurrent = barrier.await();
            advanceMs(50);
            advanceMs(3_000);
            assertFalse(isCurrent.resultNow());
        }
        assertTrue(barrier.isBlocked());
        advanceMs(10_000);
        assertFalse(barrier.isBlocked(), "no caller is left");
    }
}
