package dev.balsa.broker.security;

import dev.balsa.broker.security.access.Principal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Remembers which clients use one listener of this broker, and which have used it last. Thread-safe. */
public final class ListenerClients {
    /** The number of disconnected clients that are remembered. The connection limit bounds the others. */
    static final int MAX_DISCONNECTED = 256;

    private static final int MAX_CLIENT_ID_CHARS = 128;

    /** @param host an IP address */
    public record Client(String host, String principal, String clientId) {}

    /** @param idleMs the time since its last connection closed; 0 while it has one */
    public record Use(Client client, int connections, long idleMs) {}

    private final LongSupplier nanos;
    private final Map<Client, Integer> connected = new HashMap<>();
    private final LinkedHashMap<Client, Long> lastSeenNanos = new LinkedHashMap<>();
    private int connections;
    private boolean hasForgotten;

    public ListenerClients(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Counts a connection. Its client is listed from its first request on, so that port checks are not. */
    public synchronized Connection open(String host) {
        connections++;
        return new Connection(host);
    }

    /** Notes a request whose connection is not tracked. */
    public synchronized void onRequest(String host, Principal principal, String clientId) {
        remember(client(host, principal.name(), clientId));
    }

    public synchronized int connections() {
        return connections;
    }

    /** Whether {@link #list} lacks clients that disconnected before all those that it has. */
    public synchronized boolean hasForgotten() {
        return hasForgotten;
    }

    public synchronized List<Use> list() {
        long now = nanos.getAsLong();
        List<Use> uses = new ArrayList<>();
        connected.forEach((client, count) -> uses.add(new Use(client, count, 0)));
        lastSeenNanos.forEach((client, at) -> uses.add(new Use(client, 0, TimeUnit.NANOSECONDS.toMillis(now - at))));
        return uses;
    }

    private static Client client(String host, String principal, String clientId) {
        return new Client(host, principal, Printable.of(shortened(clientId)));
    }

    private static String shortened(String clientId) {
        return clientId.substring(0, Math.min(clientId.length(), MAX_CLIENT_ID_CHARS));
    }

    private void remember(Client client) {
        lastSeenNanos.putLast(client, nanos.getAsLong());
        if (lastSeenNanos.size() > MAX_DISCONNECTED) {
            lastSeenNanos.pollFirstEntry();
            hasForgotten = true;
        }
    }

    /** One connection, which counts for the client of its latest request. */
    public final class Connection {
        private final String host;
        private volatile @Nullable Client current;
        private boolean isClosed;

        private Connection(String host) {
            this.host = host;
        }

        /** Takes no lock if the client is that of the previous request. */
        public void onRequest(Principal principal, String clientId) {
            Client last = current;
            if (last != null
                    && last.principal().equals(principal.name())
                    && last.clientId().equals(shortened(clientId))) {
                return;
            }
            Client next = client(host, principal.name(), clientId);
            synchronized (ListenerClients.this) {
                release();
                current = next;
                connected.merge(next, 1, Integer::sum);
                lastSeenNanos.remove(next);
                // A producer without acknowledgements may be gone before its request starts.
                if (isClosed) {
                    release();
                }
            }
        }

        /** Idempotent. */
        public void close() {
            synchronized (ListenerClients.this) {
                if (!isClosed) {
                    isClosed = true;
                    connections--;
                    release();
                }
            }
        }

        private void release() {
            Client last = current;
            current = null;
            if (last != null && connected.merge(last, -1, Integer::sum) == 0) {
                connected.remove(last);
                remember(last);
            }
        }
    }
}
