package dev.balsa.broker.api.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CheckedProducerIdsTest {
    private static CheckedProducerIds broker(long serial) {
        return new CheckedProducerIds(() -> CompletableFuture.completedFuture(serial), "cluster");
    }

    private static long issue(long serial) {
        return broker(serial).next().resultNow();
    }

    @Test
    void brokerThatHasSeenNoAllocationAcceptsIssuedIds() {
        for (long serial : new long[] {1, 2, 1_001, (3L << 32) + 7}) {
            assertTrue(broker(0).isIssued(issue(serial)));
            assertEquals(issue(serial), (long) (double) issue(serial), "exact as a JavaScript number");
        }
    }

    @Test
    void madeUpIdsAreRejected() {
        CheckedProducerIds ids = broker(0);
        for (long id : new long[] {0, 1, 42, 1L << 40, issue(1) + 1, issue(1) - 1, issue(1) + 4_096, Long.MAX_VALUE}) {
            assertFalse(ids.isIssued(id), "id " + id);
        }
    }
}
