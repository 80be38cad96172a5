package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Occupants;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Shares the client connections of the gRPC and Kafka listeners. Thread-safe.
 *
 * <p>A connection's holder is unknown until its first request, so a full broker still accepts a few. At that request,
 * it replaces a connection of the largest holder, enters the reserve for administrators, or is rejected.
 */
public final class ConnectionBudget {
    /** The connections beyond the limit for clients that have not logged in yet. */
    public static final int ENTRANCE = 32;
    /** The connections beyond the limit for administrators. */
    public static final int RESERVE = 16;

    /** Clients without a login may keep this fraction of the limit. */
    private static final int ALLOWANCE_DIVISOR = 8;
    /** The time for which a new connection keeps its place against newer ones from the same address. */
    private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** All clients may reconnect at once, so they may exceed the allowance for as long as their logins can take. */
    private static final long LOGIN_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Of an idle gRPC or Kafka connection. HTTP has its own row in the heap budget. */
    private static final int HEAP_BYTES = 10 << 10;

    private static final long RETRY_MS = 1_000;

    /** The connections that count against one limit: that of the broker, or that of a listener (KIP-402). */
    private record Pool(
            String option,
            IntSupplier max,
            Occupants<Connection> unknown,
            Occupants<Connection> admitted,
            Occupants<Connection> reserve) {
        Pool(String option, IntSupplier max) {
            this(option, max, new Occupants<>(), new Occupants<>(), new Occupants<>());
        }

        int size() {
            return unknown.size() + admitted.size() + reserve.size();
        }

        /** Connections without a login give way to any client, so they never make the limit count as reached. */
        int used() {
            int limit = max.getAsInt();
            return admitted.size() >= limit ? size() : Math.min(size(), limit - 1);
        }

        boolean hasEntrance() {
            return unknown.size() < ENTRANCE || unknown.size() + admitted.size() < max.getAsInt() + ENTRANCE;
        }

        void remove(Connection connection) {
            unknown.remove(connection);
            admitted.remove(connection);
            reserve.remove(connection);
        }
    }

    private final HeapAccount heap;
    private final SocketMemory sockets;
    private final MonotonicClock clock;
    private final Pool broker;
    private final List<Pool> pools = new ArrayList<>();
    private final Set<Connection> open = new LinkedHashSet<>();
    private final Rejections rejections = new Rejections();

    public ConnectionBudget(IntSupplier max, HeapAccount heap, SocketMemory sockets, MonotonicClock clock) {
        this.sockets = sockets;
        this.heap = heap;
        this.clock = clock;
        broker = new Pool("max.connections", () ->
                (int) Math.min(Math.min(max.getAsInt(), sockets.maxConnections()), heap.limitBytes() / HEAP_BYTES));
        pools.add(broker);
    }

    /**
     * Returns the budget of one listener.
     *
     * @param max applies in addition to the broker's limit
     * @param hasLogins if false, a silent connection may stay for as long as there is room
     */
    public synchronized Listener forListener(String name, int max, boolean hasLogins) {
        if (max == Integer.MAX_VALUE) {
            return new Listener(List.of(broker), hasLogins);
        }
        var own = new Pool("max.connections of the listener " + name, () -> max);
        pools.add(own);
        return new Listener(List.of(own, broker), hasLogins);
    }

    /** Closes the connections without a login that exceed their allowance. Call it about every second. */
    public void tick() {
        List<Connection> victims = new ArrayList<>();
        synchronized (this) {
            pools.forEach(pool -> trim(pool, victims));
        }
        victims.forEach(Connection::evict);
    }

    private void trim(Pool pool, List<Connection> victims) {
        while (pool.unknown.size() > Math.max(ENTRANCE, pool.max.getAsInt() / ALLOWANCE_DIVISOR)) {
            Optional<Connection> oldest = pool.unknown.ofLargest().stream()
                    .takeWhile(connection -> connection.isOlderThan(LOGIN_NANOS))
                    .filter(connection -> connection.listener.hasLogins)
                    .findFirst();
            if (oldest.isEmpty()) {
                return;
            }
            displace(oldest.get(), victims);
        }
    }

    /** Closes the connections whose latest request came from one of these holders, and returns their number. */
    public int closeAll(Predicate<Holder> isSelected, String reason) {
        List<Connection> selected;
        synchronized (this) {
            selected =
                    open.stream().filter(each -> isSelected.test(each.holder)).toList();
            selected.forEach(Connection::close);
        }
        selected.forEach(connection -> connection.closer.accept(reason));
        return selected.size();
    }

    private void displace(Connection victim, List<Connection> victims) {
        victim.close();
        victims.add(victim);
        rejections.countEviction(Limit.CONNECTIONS);
    }

    /** Shows the limit that is nearest to rejecting. */
    public synchronized LimitUsage usage() {
        Pool fullest = pools.stream()
                .max(Comparator.comparingDouble(pool -> (double) pool.used() / Math.max(1, pool.max.getAsInt())))
                .orElseThrow();
        return rejections
                .usage(Limit.CONNECTIONS, fullest.used(), fullest.max.getAsInt())
                .heldBy(fullest.admitted.largest().orLarger(fullest.unknown.largest()));
    }

    public SocketMemory sockets() {
        return sockets;
    }

    /** Admits the connections of one listener. */
    public final class Listener {
        private final List<Pool> pools;
        private final boolean hasLogins;

        private Listener(List<Pool> pools, boolean hasLogins) {
            this.pools = pools;
            this.hasLogins = hasLogins;
        }

        public SocketMemory sockets() {
            return sockets;
        }

        /**
         * Returns null if the connection must be closed at once. Otherwise the caller must close the result with it.
         *
         * @param closer closes the connection for a reason; called on any thread, and must not block
         */
        public @Nullable Connection tryAccept(String host, Consumer<String> closer) {
            var connection = new Connection(this, Holder.beforeLogin(host), closer);
            List<Connection> victims = new ArrayList<>();
            try {
                synchronized (ConnectionBudget.this) {
                    for (Pool pool : pools) {
                        if (!pool.hasEntrance() && !makeRoomIn(pool.unknown, connection.holder, victims)) {
                            rejections.count(Limit.CONNECTIONS);
                            return null;
                        }
                    }
                    pools.forEach(pool -> pool.unknown.put(connection, connection.holder.name()));
                    open.add(connection);
                    heap.add(HEAP_BYTES);
                    return connection;
                }
            } finally {
                victims.forEach(Connection::evict);
            }
        }

        /** Describes the limit that has rejected a connection, with the remedy. */
        public String describeLimit() {
            synchronized (ConnectionBudget.this) {
                Pool own = pools.getFirst();
                Pool full = own.size() >= own.max.getAsInt() ? own : broker;
                return "this broker serves " + full.max.getAsInt()
                        + " connections already; share connections, close idle ones, or raise " + full.option
                        + (full.max.getAsInt() == sockets.maxConnections() ? " and the broker's memory" : "");
            }
        }
    }

    /** For places that clients need only briefly. The oldest connection gives way once it has had its time. */
    private boolean makeRoomIn(Occupants<Connection> places, Holder holder, List<Connection> victims) {
        SequencedSet<Connection> largest = places.ofLargest();
        boolean hasRoom = !places.displacedBy(holder.name()).isEmpty()
                || largest.getFirst().isOlderThan(GRACE_NANOS);
        if (hasRoom) {
            displace(largest.getFirst(), victims);
        }
        return hasRoom;
    }

    /** The place of one connection. */
    public final class Connection implements AutoCloseable {
        private final Listener listener;
        private final Consumer<String> closer;
        private final long openedNanos = clock.nanos();
        private volatile Holder holder;
        private volatile boolean isAdmitted;
        private volatile long usedNanos = openedNanos;

        private Connection(Listener listener, Holder holder, Consumer<String> closer) {
            this.listener = listener;
            this.holder = holder;
            this.closer = closer;
        }

        /** That of the latest request. */
        public Holder holder() {
            return holder;
        }

        /**
         * Counts the connection to the holder of a request. Takes no lock if that is the same as before.
         *
         * @return null, or the error for the request; the caller must then close the connection
         */
        public @Nullable Failure onRequest(Holder requester) {
            markUsed();
            if (isAdmitted && requester.name().equals(holder.name())) {
                holder = requester;
                return null;
            }
            List<Connection> victims = new ArrayList<>();
            try {
                synchronized (ConnectionBudget.this) {
                    // The last requests of a closed connection are served, as for a producer without acknowledgements.
                    if (!open.contains(this) || admit(requester, victims) || enterReserve(requester, victims)) {
                        holder = requester;
                        return null;
                    }
                    return rejections.count(Limit.CONNECTIONS
                            .failure(
                                    ErrorReason.THROTTLED,
                                    listener.describeLimit() + ". " + requester.name() + " has its fair share of them")
                            .withRetryAfterMs(RETRY_MS));
                }
            } finally {
                victims.forEach(Connection::evict);
            }
        }

        /** Notes a message of a stream, so that a busy connection is not taken for an idle one. */
        public void markUsed() {
            usedNanos = clock.nanos();
        }

        private boolean admit(Holder requester, List<Connection> victims) {
            for (Pool pool : listener.pools) {
                if (!isAdmitted && pool.admitted.size() >= pool.max.getAsInt()) {
                    Optional<Connection> longestIdle = pool.admitted.displacedBy(requester.name()).stream()
                            .min(Comparator.comparingLong(other -> other.usedNanos - usedNanos));
                    // An operator's command closes no connection of an application as long as the reserve has room.
                    if (longestIdle.isEmpty() || fitsReserve(requester)) {
                        return false;
                    }
                    displace(longestIdle.get(), victims);
                }
            }
            for (Pool pool : listener.pools) {
                pool.remove(this);
                pool.admitted.put(this, requester.name());
            }
            isAdmitted = true;
            return true;
        }

        private boolean fitsReserve(Holder requester) {
            return requester.kind() == Holder.Kind.ADMINISTRATOR
                    && (broker.reserve.contains(this) || broker.reserve.size() < RESERVE);
        }

        private boolean enterReserve(Holder requester, List<Connection> victims) {
            if (!fitsReserve(requester)
                    && (requester.kind() != Holder.Kind.ADMINISTRATOR
                            || !makeRoomIn(broker.reserve, requester, victims))) {
                return false;
            }
            listener.pools.forEach(pool -> pool.remove(this));
            broker.reserve.put(this, requester.name());
            return true;
        }

        private boolean isOlderThan(long nanos) {
            return clock.nanos() - openedNanos >= nanos;
        }

        private void evict() {
            closer.accept("this broker needs the connection for other clients, and " + holder.name()
                    + " has the most (limit connections in `balsa cluster limits`); close unused connections");
        }

        /** Idempotent. */
        @Override
        public void close() {
            synchronized (ConnectionBudget.this) {
                if (open.remove(this)) {
                    listener.pools.forEach(pool -> pool.remove(this));
                    heap.add(-HEAP_BYTES);
                }
            }
        }
    }
}
