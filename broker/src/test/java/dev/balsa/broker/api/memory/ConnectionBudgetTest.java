package dev.balsa.broker.api.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.LimitUsage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ConnectionBudgetTest {
    private static final int MAX = 400;
    private static final Holder LEAKY = Holder.of("User:leaky", "10.0.0.1");
    private static final Holder SHOP = Holder.of("User:shop", "10.0.0.1");

    private long nanos;
    private final HeapAccount heap = HeapAccount.fixed(1 << 30);
    private final ConnectionBudget budget = new ConnectionBudget(() -> MAX, heap, SocketMemory.DEFAULT, () -> nanos);
    private final ConnectionBudget.Listener inside = budget.forListener("INSIDE", Integer.MAX_VALUE, true);
    private final List<ConnectionBudget.Connection> accepted = new ArrayList<>();
    /** Indexes of {@link #accepted}. */
    private final List<Integer> closed = new ArrayList<>();

    private ConnectionBudget.@Nullable Connection accept(ConnectionBudget.Listener listener, String host) {
        int index = accepted.size();
        nanos++;
        ConnectionBudget.Connection connection = listener.tryAccept(host, _ -> closed.add(index));
        if (connection != null) {
            accepted.add(connection);
        }
        return connection;
    }

    private boolean logIn(ConnectionBudget.Listener listener, Holder holder) {
        ConnectionBudget.Connection connection = Objects.requireNonNull(accept(listener, holder.host()));
        boolean isServed = connection.onRequest(holder) == null;
        if (!isServed) {
            connection.close();
        }
        return isServed;
    }

    private int takeAll(ConnectionBudget.Listener listener, Holder holder) {
        int connections = 0;
        while (logIn(listener, holder)) {
            connections++;
        }
        return connections;
    }

    @Test
    void newPrincipalReplacesTheLongestIdleConnectionsOfTheLargestUpToAnEqualShare() {
        assertEquals(MAX, takeAll(inside, LEAKY));
        assertEquals(new Holding("User:leaky", MAX, false), budget.usage().largest());
        assertNull(accepted.getFirst().onRequest(LEAKY));

        assertEquals(MAX / 2, takeAll(inside, SHOP));

        assertEquals(1, closed.getFirst());
        assertFalse(closed.contains(0), "it is in use");
        assertFalse(logIn(inside, LEAKY));
        assertEquals(MAX / 2, budget.usage().evictions());
        assertEquals(3, budget.usage().rejections());
        accepted.forEach(ConnectionBudget.Connection::close);
        assertEquals(0, heap.usedBytes());
    }

    @Test
    void administratorsHaveAReserveThatApplicationsCannotUse() {
        for (int i = 0; i < MAX; i++) {
            assertTrue(logIn(inside, Holder.of("User:" + i, "10.0.0.1")));
        }
        assertFalse(logIn(inside, SHOP));

        assertEquals(ConnectionBudget.RESERVE, takeAll(inside, SHOP.asAdministrator()));

        assertEquals(List.of(), closed);
        assertNotNull(accepted.get(MAX + 1).onRequest(SHOP), "a connection in the reserve moves no records");
        nanos += Duration.ofSeconds(1).toNanos();
        assertTrue(logIn(inside, SHOP.asAdministrator()), "idle connections do not keep the reserve");
    }

    @Test
    void connectionsWithoutALoginGiveWayAndThenShrinkToTheirAllowance() {
        while (accept(inside, "10.0.0.9") != null) {
            assertEquals(List.of(), closed);
        }
        assertTrue(logIn(inside, SHOP), "from another address at once");
        nanos += Duration.ofSeconds(1).toNanos();
        assertTrue(logIn(inside, Holder.of("User:shop", "10.0.0.9")), "from the same one after the grace period");
        assertEquals(List.of(0, 1), closed);

        budget.tick();
        assertEquals(2, closed.size(), "their logins may be in progress");
        nanos += Duration.ofSeconds(10).toNanos();
        budget.tick();
        assertEquals(
                new Holding("10.0.0.9 (not logged in)", MAX / 8, false),
                budget.usage().largest());
    }

    @Test
    void limitOfAListenerLeavesTheRestToTheOthers() {
        ConnectionBudget.Listener outside = budget.forListener("OUTSIDE", 10, true);

        assertEquals(10, takeAll(outside, LEAKY));
        assertEquals(10, budget.usage().max());
        assertTrue(outside.describeLimit().contains("listener OUTSIDE"));
        assertEquals(5, takeAll(outside, SHOP));
        assertEquals(MAX - 10, takeAll(inside, LEAKY));
    }

    @Test
    void strangerNeitherKeepsNorExhaustsTheLimitOfAListener() {
        ConnectionBudget.Listener outside = budget.forListener("OUTSIDE", 40, true);
        for (int i = 0; i < 45; i++) {
            assertNotNull(accept(outside, "10.0.0.9"));
        }
        assertEquals(LimitUsage.Level.WARNING, budget.usage().level());

        nanos += Duration.ofSeconds(10).toNanos();
        budget.tick();
        assertEquals(ConnectionBudget.ENTRANCE, budget.usage().used());
        takeAll(outside, LEAKY);
        assertEquals(LimitUsage.Level.EXHAUSTED, budget.usage().level());
    }

    @Test
    void administratorClosesTheConnectionsOfOnePrincipal() {
        assertTrue(logIn(inside, LEAKY) && logIn(inside, SHOP) && logIn(inside, LEAKY));

        assertEquals(2, budget.closeAll(LEAKY::equals, "closed"));

        assertEquals(List.of(0, 2), closed);
        assertEquals(1, budget.usage().used());
    }
}
