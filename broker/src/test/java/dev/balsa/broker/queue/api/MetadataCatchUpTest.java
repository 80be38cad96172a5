package dev.balsa.broker.queue.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.api.Futures;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class MetadataCatchUpTest {
    private final List<CompletableFuture<Boolean>> reads = new ArrayList<>();
    private final MetadataCatchUp catchUp = new MetadataCatchUp(() -> {
        reads.add(new CompletableFuture<>());
        return reads.getLast();
    });

    @Test
    void callersShareOnlyAReadThatStartsAfterTheirCall() {
        CompletableFuture<Void> first = catchUp.await();
        CompletableFuture<Void> second = catchUp.await();
        catchUp.await().cancel(false);
        reads.getFirst().complete(true);
        assertEquals(Future.State.SUCCESS, first.state());
        assertFalse(second.isDone());

        reads.getLast().complete(false);
        assertEquals(
                ErrorReason.NO_LEADER, Futures.failure(second.exceptionNow()).reason());
        assertEquals(2, reads.size());
        assertFalse(catchUp.await().isDone());
        assertEquals(3, reads.size());
    }
}
