package dev.balsa.broker.api.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.replication.ControllerLink;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProducerIdBlocksTest {
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(1, 1));

    private static final class Blocks implements ControllerLink {
        final List<CompletableFuture<IdBlock>> requests = new ArrayList<>();

        @Override
        public CompletableFuture<Long> register(BrokerRegistration registration) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<List<Integer>> heartbeat(BrokerRegistration registration) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<IdBlock> allocateProducerIds(ReplicaId broker) {
            requests.add(new CompletableFuture<>());
            return requests.getLast();
        }

        @Override
        public CompletableFuture<Void> reportReplicas(RaftGroupId group, int decisions, List<ReplicaId> voters) {
            throw new UnsupportedOperationException();
        }
    }

    private final Blocks controller = new Blocks();
    private final List<Long> allocated = new ArrayList<>();
    private final List<ErrorReason> failed = new ArrayList<>();
    private final ProducerIdBlocks ids = new ProducerIdBlocks(controller, SELF);

    private void requestId() {
        var _ = ids.next()
                .handle((id, thrown) -> thrown == null
                        ? allocated.add(id)
                        : failed.add(Futures.failure(thrown).reason()));
    }

    @Test
    void nextBlockIsRequestedWhenIdsRunOut() {
        requestId();
        assertEquals(List.of(), allocated);
        controller.requests.getFirst().complete(new ControllerLink.IdBlock(100, 3));
        requestId();
        requestId();
        assertEquals(List.of(100L, 101L, 102L), allocated);
        assertEquals(1, controller.requests.size());
        requestId();
        controller.requests.getLast().complete(new ControllerLink.IdBlock(500, 3));
        assertEquals(List.of(100L, 101L, 102L, 500L), allocated);
    }

    @Test
    void waitersShareBlockRequests() {
        for (int i = 0; i < 5; i++) {
            requestId();
        }
        assertEquals(1, controller.requests.size());
        controller.requests.getFirst().complete(new ControllerLink.IdBlock(10, 3));
        assertEquals(List.of(10L, 11L, 12L), allocated);
        assertEquals(2, controller.requests.size());
        controller.requests.getLast().complete(new ControllerLink.IdBlock(20, 3));
        assertEquals(List.of(10L, 11L, 12L, 20L, 21L), allocated);
        assertEquals(2, controller.requests.size());
    }

    @Test
    void failedRequestFailsAllWaitersAndIsRetried() {
        requestId();
        requestId();
        controller
                .requests
                .getFirst()
                .completeExceptionally(
                        Failure.of(ErrorReason.NO_LEADER, "no controller").toException());
        assertEquals(List.of(ErrorReason.NO_LEADER, ErrorReason.NO_LEADER), failed);
        requestId();
        controller.requests.getLast().complete(new ControllerLink.IdBlock(1, 1));
        assertEquals(List.of(1L), allocated);
    }

    @Test
    void waitersAreBounded() {
        for (int i = 0; i <= 10_000; i++) {
            requestId();
        }
        assertEquals(List.of(ErrorReason.THROTTLED), failed);
    }

    @Test
    void waitersOfOnePrincipalLeaveRoomForOthers() {
        int waiting = 0;
        while (!ids.next("User:greedy").isDone()) {
            waiting++;
        }
        assertEquals(7_500, waiting);
        assertFalse(ids.next("User:other").isDone());
        controller.requests.getFirst().complete(new ControllerLink.IdBlock(100, 10));
        assertFalse(ids.next("User:greedy").isDone());
    }
}
