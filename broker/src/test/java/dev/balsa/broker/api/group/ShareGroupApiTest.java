package dev.balsa.broker.api.group;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.Futures;
import java.util.List;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ShareGroupApiTest {
    @Test
    void rejectedQueueDoesNotStopAMemberWithOtherWork() {
        List<PartitionKey> work = List.of(new PartitionKey(new UUID(1, 1), 0));
        assertFalse(fails(1, work));
        assertTrue(fails(0, work));
        assertTrue(fails(1, List.of()));
    }

    private static boolean fails(long requestEpoch, List<PartitionKey> partitions) {
        return ShareGroupApi.afterCreation(
                        Futures.failed(Failures.invalid("too many queues")),
                        requestEpoch,
                        () -> new ShareGroupApi.Assignment(1, 1, new TreeSet<>(partitions)))
                .isCompletedExceptionally();
    }
}
