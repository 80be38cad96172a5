package dev.balsa.raft.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReadIndexQueueTest {
    private final ReadIndexQueue queue = new ReadIndexQueue();
    private final Effects out = new Effects();

    private List<Long> ready() {
        List<Long> tokens = out.results().stream()
                .filter(Effects.Result.ReadReady.class::isInstance)
                .map(Effects.Result::token)
                .toList();
        out.clear();
        return tokens;
    }

    @Test
    void readCompletesWithRoundStartedAfterIt() {
        queue.add(1);
        assertTrue(queue.needsRound());
        queue.onRoundStart(5, 10);
        queue.onQuorumAck(4, out);
        assertEquals(List.of(), ready());
        queue.onQuorumAck(5, out);
        assertEquals(List.of(new Effects.Result.ReadReady(1, 10)), out.results());
        out.clear();
        queue.onQuorumAck(6, out);
        assertEquals(List.of(), ready(), "once");
    }

    @Test
    void laterReadsDoNotJoinInFlightRound() {
        queue.add(1);
        queue.onRoundStart(5, 10);
        queue.add(2);
        queue.add(3);
        assertFalse(queue.needsRound(), "one round at a time");
        queue.onRoundStart(6, 11);
        queue.onQuorumAck(5, out);
        assertEquals(List.of(1L), ready());
        assertTrue(queue.needsRound());
        queue.onRoundStart(7, 12);
        queue.onQuorumAck(6, out);
        assertEquals(List.of(), ready(), "these reads wait for round 7");
        queue.onQuorumAck(9, out);
        assertEquals(List.of(new Effects.Result.ReadReady(2, 12), new Effects.Result.ReadReady(3, 12)), out.results());
    }

    @Test
    void waitingReadsAreBounded() {
        for (int i = 0; i < ReadIndexQueue.MAX_WAITING; i++) {
            assertTrue(queue.add(i));
            if (i == 7) {
                queue.onRoundStart(1, 1);
            }
        }
        assertFalse(queue.add(-1));
        queue.onQuorumAck(1, out);
        assertEquals(8, ready().size());
        assertTrue(queue.add(-1));
    }

    @Test
    void allAreFailedInOrder() {
        queue.add(1);
        queue.onRoundStart(5, 10);
        queue.add(2);
        queue.failAll(RejectReason.NOT_LEADER, Replicas.replica(3), out);
        assertEquals(
                List.of(
                        new Effects.Result.ReadFailed(1, RejectReason.NOT_LEADER, Replicas.replica(3)),
                        new Effects.Result.ReadFailed(2, RejectReason.NOT_LEADER, Replicas.replica(3))),
                out.results());
        assertFalse(queue.needsRound());
    }

    @Test
    void failedReadsAreForgotten() {
        ReadIndexQueue failed = new ReadIndexQueue();
        failed.add(1);
        failed.failAll(RejectReason.NOT_LEADER, null, new Effects());
        assertTrue(failed.isEmpty());
    }
}
