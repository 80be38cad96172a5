package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class EvictorTest {
    private static final int CALL_BYTES = 8 << 10;
    private static final int CALLS = 1_024;
    private static final Holder QUIET = Holder.of("User:quiet", "10.0.0.2");

    private final ClientMemory memory = ClientMemory.of(0, CALLS * CALL_BYTES, CALLS * CALL_BYTES);
    private final Queue<Runnable> timer = new ArrayDeque<>();
    private final Map<String, Integer> evicted = new HashMap<>();
    private final List<Boolean> repetitions = new ArrayList<>();
    private boolean obeysEviction = true;
    private long nanos;

    EvictorTest() {
        memory.evictor().start(() -> nanos, (task, _) -> timer.add(task));
    }

    private MemoryAccount call(Holder holder, ClientMemory.Shares connection, MemoryAccount.Priority priority) {
        var account = new MemoryAccount(memory, connection);
        account.setHolder(holder);
        account.setPriority(priority);
        account.onEviction((reason, isRepeated) -> {
            assertTrue(reason.message().contains(holder.name()), reason.message());
            evicted.merge(holder.name(), 1, Integer::sum);
            repetitions.add(isRepeated);
            if (obeysEviction) {
                account.close();
            }
        });
        return account;
    }

    private boolean open(Holder holder, MemoryAccount.Priority priority) {
        return call(holder, new ClientMemory.Shares(), priority).reserve(CALL_BYTES);
    }

    private int takeAll(Holder holder, MemoryAccount.Priority priority) {
        int calls = 0;
        while (open(holder, priority)) {
            calls++;
        }
        return calls;
    }

    private void advance(Duration time) {
        nanos += time.toNanos();
        while (!timer.isEmpty()) {
            timer.remove().run();
        }
    }

    private LimitUsage usage(Limit limit) {
        return memory.limits().stream()
                .filter(usage -> usage.limit() == limit)
                .findFirst()
                .orElseThrow();
    }

    @ParameterizedTest
    @EnumSource
    void oneTenantLeavesRoomForLongPollsWithoutAnyEviction(MemoryAccount.Priority priority) {
        int held = takeAll(Holder.of("User:busy", "10.0.0.1"), priority);
        advance(Duration.ofSeconds(5));

        for (int i = 0; i < 100; i++) {
            assertTrue(open(QUIET, MemoryAccount.Priority.LONG_POLL), "call " + i);
        }
        advance(Duration.ofSeconds(5));

        assertEquals(Map.of(), evicted);
        LimitUsage usage = usage(Limit.REQUEST_MEMORY);
        assertEquals(LimitUsage.Level.WARNING, usage.level());
        assertTrue(usage.describe().contains("User:busy holds " + held * CALL_BYTES), usage.describe());
    }

    @ParameterizedTest
    @EnumSource
    void principalGrowsToItsEqualShareAtTheExpenseOfTheLargest(MemoryAccount.Priority priority) {
        int before = takeAll(Holder.of("User:busy", "10.0.0.1"), priority);
        int calls = 0;
        for (advance(Duration.ofSeconds(5)); open(QUIET, priority); advance(Duration.ofSeconds(1))) {
            calls++;
        }

        assertTrue(calls >= before * 4 / 7 - 5, calls + " beside " + before);
        assertFalse(evicted.containsKey(QUIET.name()));
        assertTrue(before - evicted.getOrDefault("User:busy", 0) >= calls - 1, "the largest keeps its own share");
    }

    @Test
    void principalIsServedBesideManyGreedyOnes() {
        for (int i = 0; i < 50; i++) {
            takeAll(Holder.of("User:tenant" + i, "10.0.0.1"), MemoryAccount.Priority.NORMAL);
        }
        assertFalse(open(QUIET, MemoryAccount.Priority.LONG_POLL));
        assertTrue(open(Holder.beforeLogin("10.0.0.3"), MemoryAccount.Priority.NORMAL), "a probe has a reserve");
        assertTrue(open(QUIET.asAdministrator(), MemoryAccount.Priority.NORMAL), "so has an administrator");

        advance(Duration.ofSeconds(5));

        assertTrue(open(QUIET, MemoryAccount.Priority.LONG_POLL));
        assertEquals(List.of("User:tenant0"), List.copyOf(evicted.keySet()));
        assertEquals(
                (long) evicted.get("User:tenant0"), usage(Limit.REQUEST_MEMORY).evictions());
    }

    @Test
    void youngCallsAreSparedAndStubbornOnesAreCutOff() {
        obeysEviction = false;
        for (int i = 0; i < 50; i++) {
            takeAll(Holder.of("User:tenant" + i, "10.0.0.1"), MemoryAccount.Priority.NORMAL);
        }
        advance(Duration.ofMillis(100));
        assertEquals(List.of(), repetitions);

        for (Duration pause : List.of(Duration.ofSeconds(1), Duration.ofMillis(100))) {
            assertFalse(open(QUIET, MemoryAccount.Priority.NORMAL));
            advance(pause);
        }
        int first = repetitions.size();
        assertTrue(first > 0 && first < 100 && !repetitions.contains(true), repetitions.toString());

        assertFalse(open(QUIET, MemoryAccount.Priority.NORMAL));
        advance(Duration.ofSeconds(1));
        assertTrue(repetitions.get(first));
    }

    @Test
    void callsWithoutALoginShareASmallAllowanceAndMakeWayForNewOnes() {
        Holder attacker = Holder.beforeLogin("10.0.0.9");
        var greedy = new ClientMemory.Shares();
        int watches = 0;
        while (call(attacker, greedy, MemoryAccount.Priority.LONG_POLL).reserve(CALL_BYTES)) {
            watches++;
        }
        assertEquals(CALLS / 16, watches);

        var newcomer = new ClientMemory.Shares();
        assertTrue(call(attacker, newcomer, MemoryAccount.Priority.NORMAL).reserve(CALL_BYTES));
        advance(Duration.ofMillis(50));
        assertEquals(CALL_BYTES, newcomer.requests().usedBytes());
        assertEquals((watches - 1L) * CALL_BYTES, greedy.requests().usedBytes());

        takeAll(attacker, MemoryAccount.Priority.NORMAL);
        assertEquals(CALLS / 8 * CALL_BYTES, memory.requests().usedBytes());
        advance(Duration.ofMillis(50));
        assertEquals(CALLS / 16 * CALL_BYTES, memory.requests().usedBytes());
        assertEquals(attacker.name(), usage(Limit.REQUEST_MEMORY).largest().holder());
        assertTrue(open(Holder.beforeLogin("10.0.0.3"), MemoryAccount.Priority.NORMAL));
        advance(Duration.ofMillis(50));
        assertEquals(List.of(attacker.name()), List.copyOf(evicted.keySet()));
    }

    @Test
    void newConnectionKeepsItsCallsBesideOldSingleOnesFromItsAddress() {
        Holder stranger = Holder.beforeLogin("10.0.0.9");
        for (int i = 0; i < CALLS / 16; i++) {
            assertTrue(open(stranger, MemoryAccount.Priority.LONG_POLL));
        }
        advance(Duration.ofSeconds(1));
        var newcomer = new ClientMemory.Shares();
        assertTrue(call(stranger, newcomer, MemoryAccount.Priority.NORMAL).reserve(CALL_BYTES));
        assertTrue(call(stranger, newcomer, MemoryAccount.Priority.NORMAL).reserve(CALL_BYTES));
        advance(Duration.ofMillis(50));

        assertEquals(2 * CALL_BYTES, newcomer.requests().usedBytes());
    }

    @Test
    void callsFromBeforeTheLoginDoNotEnlargeAShare() {
        Holder busy = Holder.of("User:busy", "10.0.0.1");
        long heldBytes = (long) takeAll(busy, MemoryAccount.Priority.LONG_POLL) * CALL_BYTES;
        MemoryAccount watch =
                call(Holder.beforeLogin("10.0.0.1"), new ClientMemory.Shares(), MemoryAccount.Priority.LONG_POLL);
        assertTrue(watch.reserve(CALL_BYTES));

        watch.moveIfFits(busy);
        assertEquals(heldBytes, usage(Limit.REQUEST_MEMORY).largest().used());
        watch.moveIfFits(QUIET);
        assertEquals(QUIET, watch.holder());
        watch.close();
        assertEquals(heldBytes, memory.requests().usedBytes());
    }

    @Test
    void loginsGetRoomBesideManyGreedyPrincipalsAndAStranger() {
        for (int i = 0; i < 50; i++) {
            takeAll(Holder.of("User:tenant" + i, "10.0.0.1"), MemoryAccount.Priority.NORMAL);
        }
        takeAll(Holder.beforeLogin("10.0.0.9"), MemoryAccount.Priority.LONG_POLL);
        advance(Duration.ofSeconds(1));

        assertTrue(open(Holder.beforeLogin("10.0.0.3"), MemoryAccount.Priority.NORMAL));
    }

    @Test
    void oldSubscriptionIsSparedWhileItsResponsesFlow() {
        List<MemoryAccount> subscriptions = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            subscriptions.add(
                    call(Holder.of("User:" + i, ""), new ClientMemory.Shares(), MemoryAccount.Priority.LONG_POLL));
        }
        advance(Duration.ofMinutes(5));
        for (MemoryAccount subscription : subscriptions) {
            assertTrue(subscription.reserveResponse(
                    (CALLS * CALL_BYTES - memory.responses().usedBytes()) / 10));
        }
        Runnable fetch = () -> call(QUIET, new ClientMemory.Shares(), MemoryAccount.Priority.LONG_POLL)
                .reserveResponse(CALL_BYTES);

        fetch.run();
        advance(Duration.ofMillis(50));
        assertEquals(Map.of(), evicted);
        fetch.run();
        advance(Duration.ofSeconds(1));
        assertTrue(evicted.containsKey("User:0"));
    }

    @Test
    void unreadResponsesOfOneUserSpareTheOthersOnTheSameConnection() {
        var proxy = new ClientMemory.Shares();
        Predicate<Holder> fetch =
                holder -> call(holder, proxy, MemoryAccount.Priority.NORMAL).reserveResponse(CALL_BYTES);
        Holder busy = Holder.of("User:busy", "10.0.0.1");
        int responses = 0;
        while (fetch.test(busy)) {
            responses++;
        }

        assertEquals(CALLS / 2, responses);
        assertTrue(fetch.test(QUIET));
    }
}
