package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PrincipalFairnessTest {
    private static final int MIB = 1 << 20;

    private final ClientMemory memory = ClientMemory.withDefaults();

    enum Budget {
        PRODUCE,
        RESPONSES,
        REQUESTS
    }

    private MemoryAccount connection(String principal) {
        MemoryAccount account = new MemoryAccount(memory, new ClientMemory.Shares());
        account.setHolder(Holder.of(principal, ""));
        return account;
    }

    /** Takes 1 MiB on each of as many connections as the budget admits. */
    private List<MemoryAccount> takeAll(Budget budget, String principal) {
        Predicate<MemoryAccount> take = account -> switch (budget) {
            case PRODUCE -> memory.produce().tryAcquire(account.produceShare(), MIB);
            case RESPONSES -> account.reserveResponse(MIB);
            case REQUESTS -> account.reserve(MIB);
        };
        List<MemoryAccount> held = new ArrayList<>();
        for (MemoryAccount next = connection(principal); take.test(next); next = connection(principal)) {
            held.add(next);
        }
        return held;
    }

    @ParameterizedTest
    @EnumSource
    void principalWithManyConnectionsLeavesRoomForOthers(Budget budget) {
        // A sixteenth of the request budget is the reserve.
        assertEquals(
                budget == Budget.REQUESTS ? 45 : 48,
                takeAll(budget, "User:greedy").size());
        assertEquals(
                budget == Budget.REQUESTS ? 11 : 12,
                takeAll(budget, "User:other").size());
    }

    @ParameterizedTest
    @EnumSource
    void anonymousClientsHaveTheShareOfOnePrincipal(Budget budget) {
        assertEquals(
                budget == Budget.REQUESTS ? 45 : 48,
                takeAll(budget, Principal.ANONYMOUS.name()).size());
    }

    @Test
    void idlePrincipalHoldsNothing() {
        takeAll(Budget.REQUESTS, "User:a").forEach(MemoryAccount::close);
        takeAll(Budget.REQUESTS, "User:b").forEach(MemoryAccount::close);
        assertEquals(45, takeAll(Budget.REQUESTS, "User:a").size());
    }

    @Test
    void memoryMovesWithItsAccountToAnotherHolder() {
        List<MemoryAccount> calls = takeAll(Budget.REQUESTS, Principal.ANONYMOUS.name());
        calls.forEach(call -> call.setHolder(Holder.of("User:a", "")));
        assertFalse(connection("User:a").reserve(MIB));
        calls.forEach(MemoryAccount::close);
        assertEquals(45, takeAll(Budget.REQUESTS, "User:a").size());
    }

    @Test
    void listingsAreSharedAndLeaveRoomForSmallOnes() throws FailureException {
        MemoryAccount first = connection("User:a");
        first.reserveListing(30 * MIB);
        assertEquals(ErrorReason.THROTTLED, rejection(connection("User:a"), 10 * MIB));
        connection("User:b").reserveListing(18 * MIB);
        assertEquals(ErrorReason.THROTTLED, rejection(connection("User:c"), MIB));
        connection("User:c").reserveListing(100 << 10);

        first.close();
        assertEquals(ErrorReason.LIMIT_EXCEEDED, rejection(connection("User:c"), 49 * MIB));
        connection("User:a").reserveListing(29 * MIB);
    }

    private static ErrorReason rejection(MemoryAccount account, long bytes) {
        var failure = assertThrows(FailureException.class, () -> account.reserveListing(bytes))
                .failure();
        assertTrue(failure.message().contains("listing-memory"));
        return failure.reason();
    }
}
