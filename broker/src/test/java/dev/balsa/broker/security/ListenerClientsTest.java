package dev.balsa.broker.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.ListenerClients.Client;
import dev.balsa.broker.security.ListenerClients.Use;
import dev.balsa.broker.security.access.Principal;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListenerClientsTest {
    private static final Client SHOP = new Client("10.0.0.7", "User:ANONYMOUS", "shop");

    private long nanos;
    private final ListenerClients clients = new ListenerClients(() -> nanos);

    @Test
    void aClientIsListedFromItsFirstRequestAndAgesFromItsLastDisconnection() {
        ListenerClients.Connection first = clients.open(SHOP.host());
        ListenerClients.Connection second = clients.open(SHOP.host());
        assertEquals(List.of(), clients.list());
        Stream.of(first, first, second).forEach(connection -> connection.onRequest(Principal.ANONYMOUS, "shop"));
        first.close();
        first.close();
        first.onRequest(Principal.ANONYMOUS, "shop");
        nanos += 5_000_000;
        assertEquals(List.of(new Use(SHOP, 1, 0)), clients.list());

        second.close();
        nanos += 7_000_000;
        assertEquals(List.of(new Use(SHOP, 0, 7)), clients.list());
        assertEquals(0, clients.connections());
        assertFalse(clients.hasForgotten());
    }

    @Test
    void changingClientIdsAreBoundedAndDisplaceNoConnectedClient() {
        clients.open(SHOP.host()).onRequest(Principal.ANONYMOUS, "shop");
        ListenerClients.Connection flood = clients.open("10.0.0.8");
        for (int i = 0; i < 2 * ListenerClients.MAX_DISCONNECTED; i++) {
            flood.onRequest(Principal.ANONYMOUS, i + "\n".repeat(1_000));
        }
        assertEquals(ListenerClients.MAX_DISCONNECTED + 2, clients.list().size());
        assertTrue(clients.list().contains(new Use(SHOP, 1, 0)));
        assertTrue(
                clients.list().stream().allMatch(use -> use.client().clientId().matches(".{1,128}")));
        assertTrue(clients.hasForgotten());
    }
}
