package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpBudgetTest {
    private static final long BYTES = 1_000;

    private long nanos;
    private final HttpBudget budget = new HttpBudget(() -> nanos);
    private final List<Integer> evicted = new ArrayList<>();
    private int connections;

    @ParameterizedTest
    @CsvSource({"320000,10000,240,40", "32000000,256,128,64"})
    void waitingCallsLeaveRoomForShortOnesAndThoseForProbes(long heap, int descriptors, int waiting, int others)
            throws Exception {
        budget.useLimits(HeapAccount.fixed(heap), () -> descriptors);
        for (int i = 0; i < waiting; i++) {
            connect().openCall().allowWaiting(FairShares.ANONYMOUS);
        }
        assertEquals(LimitUsage.Level.EXHAUSTED, usage(Limit.HTTP_WAITING_CALLS).level());

        for (int i = 0; i < others; i++) {
            assertThrows(FailureException.class, () -> connect().openCall().allowWaiting(FairShares.ANONYMOUS));
        }
        assertEquals(others, usage(Limit.HTTP_WAITING_CALLS).rejections());

        assertThrows(FailureException.class, connect()::openCall);
        assertEquals(LimitUsage.Level.EXHAUSTED, usage(Limit.HTTP_CALLS).level());
        assertEquals(List.of(), evicted);
    }

    @Test
    void onePrincipalLeavesAQuarterOfTheWaitingCallsToOthers() throws Exception {
        budget.useLimits(HeapAccount.fixed(320_000), () -> 10_000);
        List<HttpBudget.Call> calls = new ArrayList<>();
        for (int i = 0; i < 180; i++) {
            calls.add(connect().openCall());
            calls.getLast().allowWaiting("User:greedy");
        }
        assertThrows(FailureException.class, () -> connect().openCall().allowWaiting("User:greedy"));
        connect().openCall().allowWaiting("User:other");

        calls.forEach(HttpBudget.Call::close);
        for (int i = 0; i < 70; i++) {
            connect().openCall().allowWaiting("User:greedy");
        }
    }

    @Test
    void slowCallsEndOnlyOnceTheyCrowdOutShortOnes() throws Exception {
        budget.useLimits(HeapAccount.fixed(320 * BYTES), () -> 10_000);
        for (int i = 0; i < 260; i++) {
            connect().openCall().allowSlow();
        }

        assertEquals(240, usage(Limit.HTTP_WAITING_CALLS).used());
        assertThrows(FailureException.class, connect().openCall()::allowSlow);
    }

    @Test
    void newConnectionDisplacesTheLongestIdleAfterItsGracePeriod() throws Exception {
        budget.useLimits(HeapAccount.fixed(1 << 30), () -> 256);
        connect().openCall();
        HttpBudget.Connection reused = connect();
        while (connections < 256) {
            connect();
        }
        assertEquals(Optional.empty(), budget.tryConnect(BYTES, nanos, () -> {}));

        nanos += HttpBudget.GRACE_PERIOD.toNanos();
        reused.openCall().close();
        connect();

        assertEquals(List.of(2), evicted);
    }

    @Test
    void connectionsThatAreNeverIdleForLongOnlyDelayANewOne() {
        budget.useLimits(HeapAccount.fixed(1 << 30), () -> 1);
        HttpBudget.Connection busy = connect();
        nanos += HttpBudget.GRACE_PERIOD.toNanos();
        busy.touch();

        assertTrue(budget.tryConnect(BYTES, 0, () -> {}).isPresent());
        assertEquals(List.of(0), evicted);
    }

    @Test
    void streamsOfOneConnectionLeaveRoomForOtherConnections() throws Exception {
        HeapAccount heap = HeapAccount.fixed(320 * BYTES);
        budget.useLimits(heap, () -> 256);
        HttpBudget.Connection greedy = connect();
        HttpBudget.Call call = greedy.openCall();
        call.allowWaiting(FairShares.ANONYMOUS);

        assertTrue(greedy.tryGrow(279 * BYTES));
        assertFalse(greedy.tryGrow(BYTES));
        assertTrue(connect().tryGrow(BYTES));

        greedy.close();
        greedy.shrink(BYTES);
        call.close();
        assertEquals(2 * BYTES, heap.usedBytes());
    }

    @Test
    void otherRowsOfTheHeapCannotTakeTheRoomOfShortCalls() throws Exception {
        var heap = new HeapBudget(256 << 20);
        budget.useLimits(heap.account(HeapUse.HTTP), () -> 100_000);
        for (int i = 0; i < 20_000; i++) {
            connect().openCall().allowWaiting(FairShares.ANONYMOUS);
        }
        heap.account(HeapUse.REPLICAS).add(heap.totalBytes());

        for (int i = 0; i < 3_000; i++) {
            connect().openCall();
        }
    }

    @Test
    void compressedStreamsLeaveBuffersToOtherResponses() {
        budget.useLimits(HeapAccount.fixed(64 * BYTES), () -> 256);

        assertTrue(budget.tryReserveBuffer(2 * BYTES, HttpBudget.Buffer.STREAM_COMPRESSION));
        assertFalse(budget.tryReserveBuffer(BYTES, HttpBudget.Buffer.STREAM_COMPRESSION));
        assertTrue(budget.tryReserveBuffer(BYTES, HttpBudget.Buffer.COMPRESSION));
        assertFalse(budget.tryReserveBuffer(BYTES, HttpBudget.Buffer.COMPRESSION));
        assertTrue(budget.tryReserveBuffer(BYTES, HttpBudget.Buffer.OUTPUT));
    }

    private HttpBudget.Connection connect() {
        int number = connections++;
        return budget.tryConnect(BYTES, nanos, () -> evicted.add(number)).orElseThrow();
    }

    private LimitUsage usage(Limit limit) {
        return budget.limits().stream()
                .filter(usage -> usage.limit() == limit)
                .findFirst()
                .orElseThrow();
    }
}
