package dev.balsa.broker.api.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.testing.TestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class MetadataPacerTest {
    private final CompletableFuture<Void> loops = new CompletableFuture<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final MetadataPacer pacer =
            new MetadataPacer(() -> loops, Runnable::run, (task, _) -> timers.add(task), () -> 0);
    private int served;

    @Test
    void requestsWaitForTheLoopsAndThoseOfLostClientsAreDropped() {
        var lost = new TestContext();
        assertTrue(request(new TestContext()).isDone());
        var dropped = request(lost);
        var last = request(new TestContext());
        lost.cancel();
        assertEquals(1, served);

        loops.complete(null);
        assertTrue(dropped.isCompletedExceptionally());
        assertEquals(2, last.resultNow());
    }

    @Test
    void neitherAStuckRequestNorAStuckLoopBlocksTheOthers() {
        var _ = pacer.serve(new TestContext(), CompletableFuture::new);
        for (int i = 0; i < 3; i++) {
            var _ = request(new TestContext());
        }
        for (int i = 1; i <= 3; i++) {
            List.copyOf(timers).forEach(Runnable::run);
            assertEquals(i, served);
        }
    }

    private CompletableFuture<Integer> request(TestContext context) {
        return pacer.serve(context, () -> CompletableFuture.completedFuture(++served));
    }
}
