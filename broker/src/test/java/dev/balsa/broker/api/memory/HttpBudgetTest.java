package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.HeapBudget;
import dev.balsa.broker.limit.HeapUse;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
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
            connect().openCall(Holder.BROKER, _ -> {}).allowWaiting();
        }
        assertEquals(LimitUsage.Level.EXHAUSTED, usage(Limit.HTTP_WAITING_CALLS).level());

        for (int i = 0; i < others; i++) {
            assertThrows(
                    FailureException.class,
                    () -> connect().openCall(Holder.BROKER, _ -> {}).allowWaiting());
        }
        assertEquals(others, usage(Limit.HTTP_WAITING_CALLS).rejections());

        assertThrows(FailureException.class, () -> connect().openCall(Holder.BROKER, _ -> {}));
        assertEquals(LimitUsage.Level.EXHAUSTED, usage(Limit.HTTP_CALLS).level());
        assertEquals(List.of(), evicted);
    }

    @Test
    void waitingCallsOfANewPrincipalReplaceThoseOfTheLargest() throws Exception {
        budget.useLimits(HeapAccount.fixed(320_000), () -> 10_000);
        assertEquals(240, waitAll("User:greedy"));
        assertEquals("User:greedy", usage(Limit.HTTP_WAITING_CALLS).largest().holder());

        assertEquals(120, waitAll("User:other"));
        assertEquals(0, waitAll("User:greedy"));
        assertEquals(120, usage(Limit.HTTP_WAITING_CALLS).evictions());
    }

    private int waitAll(String principal) throws FailureException {
        for (int count = 0; ; count++) {
            HttpBudget.Connection connection = connect();
            var call = new AtomicReference<HttpBudget.Call>();
            Runnable close = () -> {
                Objects.requireNonNull(call.get()).close();
                connection.close();
            };
            HttpBudget.Call opened = connection.openCall(Holder.of(principal, ""), _ -> close.run());
            call.set(opened);
            try {
                opened.allowWaiting();
            } catch (FailureException e) {
                assertTrue(e.failure().message().contains("http-waiting-calls"));
                close.run();
                return count;
            }
        }
    }

    @Test
    void shortCallsOfOnePrincipalLeaveRoomAndAdministratorsHaveAReserve() throws Exception {
        budget.useLimits(HeapAccount.fixed(320_000), () -> 10_000);
        Holder greedy = Holder.of("User:greedy", "");
        for (int i = 0; i < 210; i++) {
            connect().openCall(greedy, _ -> {});
        }
        assertThrows(FailureException.class, () -> connect().openCall(greedy, _ -> {}));
        for (int i = 0; i < 70; i++) {
            connect().openCall(Holder.of("User:" + i, ""), _ -> {});
        }

        Holder admin = Holder.of("User:admin", "");
        assertThrows(FailureException.class, () -> connect().openCall(admin, _ -> {}));
        connect().openCall(admin.asAdministrator(), _ -> {});
    }

    @Test
    void streamsThatAreNotCallsCannotKeepTheMemory() throws Exception {
        budget.useLimits(HeapAccount.fixed(32 << 20), () -> 10_000);
        HttpBudget.Connection withoutLogin = connect();
        assertTrue(withoutLogin.tryGrow(3 << 20));
        assertFalse(withoutLogin.tryGrow(2 << 20));
        HttpBudget.Connection tenant = connect();
        tenant.openCall(Holder.of("User:tenant", ""), _ -> {});
        assertTrue(tenant.tryGrow(20 << 20));

        budget.closeBloatedConnections();
        assertEquals(List.of(), evicted, "the streams may be about to become calls");
        budget.closeBloatedConnections();
        assertEquals(List.of(1), evicted);
    }

    @Test
    void slowCallsEndOnlyOnceTheyCrowdOutShortOnes() throws Exception {
        budget.useLimits(HeapAccount.fixed(320 * BYTES), () -> 10_000);
        for (int i = 0; i < 260; i++) {
            connect().openCall(Holder.BROKER, _ -> {}).allowSlow();
        }

        assertEquals(240, usage(Limit.HTTP_WAITING_CALLS).used());
        assertThrows(FailureException.class, connect().openCall(Holder.BROKER, _ -> {})::allowSlow);
    }

    @Test
    void newConnectionDisplacesTheLongestIdleAfterItsGracePeriod() throws Exception {
        budget.useLimits(HeapAccount.fixed(1 << 30), () -> 256);
        connect().openCall(Holder.BROKER, _ -> {});
        HttpBudget.Connection reused = connect();
        while (connections < 256) {
            connect();
        }
        assertEquals(Optional.empty(), budget.tryConnect(BYTES, nanos, () -> {}));

        nanos += HttpBudget.GRACE_PERIOD.toNanos();
        reused.openCall(Holder.BROKER, _ -> {}).close();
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
        HttpBudget.Call call = greedy.openCall(Holder.BROKER, _ -> {});
        call.allowWaiting();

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
            connect().openCall(Holder.BROKER, _ -> {}).allowWaiting();
        }
        heap.account(HeapUse.REPLICAS).add(heap.totalBytes());

        for (int i = 0; i < 3_000; i++) {
            connect().openCall(Holder.BROKER, _ -> {});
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
