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
import org.junit.jupiter.api.Test;

class MetadataBarrierTest {
    private final ManualClock clock = new ManualClock();
    private final List<CompletableFuture<Long>> reads = new ArrayList<>();
    private MetadataImage image = MetadataImage.EMPTY;
    private final MetadataBarrier barrier = new MetadataBarrier(() -> image, clock);

    private void tickAfterMs(long ms) {
        clock.advanceMs(ms);
        barrier.tick(() -> {
            reads.add(new CompletableFuture<>());
            return reads.getLast();
        });
    }

    @Test
    void waitsUntilTheControllersVersionIsApplied() {
        CompletableFuture<Boolean> isCurrent = barrier.await();
        tickAfterMs(50);
        reads.getFirst().complete(7L);
        tickAfterMs(50);
        assertFalse(isCurrent.isDone());
        image = new ImageBuilder(image).version(7).image();
        tickAfterMs(50);
        assertTrue(isCurrent.resultNow());
    }

    @Test
    void callerNeverSharesAReadThatBeganEarlier() {
        CompletableFuture<Boolean> first = barrier.await();
        tickAfterMs(50);
        List<CompletableFuture<Boolean>> later = List.of(barrier.await(), barrier.await());
        reads.getFirst().complete(0L);
        tickAfterMs(50);
        assertTrue(first.resultNow());
        assertTrue(later.stream().noneMatch(CompletableFuture::isDone));
        assertEquals(2, reads.size());
    }

    @Test
    void reportsABlockageThatOutlastsAnElection() {
        for (int attempt = 1; attempt <= 4; attempt++) {
            assertFalse(barrier.isBlocked());
            CompletableFuture<Boolean> isCurrent = barrier.await();
            tickAfterMs(50);
            tickAfterMs(3_000);
            assertFalse(isCurrent.resultNow());
        }
        assertTrue(barrier.isBlocked());
        tickAfterMs(10_000);
        assertFalse(barrier.isBlocked(), "no caller is left");
    }
}
