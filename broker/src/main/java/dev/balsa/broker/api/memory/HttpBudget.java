package dev.balsa.broker.api.memory;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Occupants;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.raft.runtime.MonotonicClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Divides the heap and the file descriptors of the HTTP listener. Thread-safe.
 *
 * <p>Memory is charged to connections, whose charge includes their requests. The connections with waiting calls leave
 * room for short calls, and those with any call leave room for new connections. A connection without a call is idle,
 * and is closed when its room is needed. A request becomes a call only once its client has logged in. When the waiting
 * calls are at their limit, a new one replaces one of the largest holder.
 */
public final class HttpBudget {
    /** The listener may always have this many connections, whatever the open file limit. */
    public static final int MIN_CONNECTIONS = 256;

    /** An idle connection is kept at least this long, so that it can send its request. */
    public static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

    /** Serves probes and the console until the broker has started. */
    private static final long STARTUP_BYTES = 8 << 20;

    /** The usual charge of a call with its connection, for the limits that are shown before the first call. */
    private static final long TYPICAL_CALL_BYTES = 16 << 10;

    private static final long RETRY_MS = 500;
    /** The calls beyond the limit for administrators, and for holders that wait for others to make room. */
    private static final int RESERVE = 16;
    /** Only HTTP/2 streams make a connection larger. */
    private static final long LARGE_CONNECTION_BYTES = 128 << 10;
    /** More than a stream with the largest headers. */
    private static final long MAX_STREAM_BYTES = 32 << 10;

    // The limit is divided in parts. Each number includes those before it.
    private static final int IDLE_PARTS = 4;
    private static final int WAITING_PARTS = 24;
    private static final int SCARCE_PARTS = 26;
    private static final int CALL_PARTS = 28;
    private static final int CONNECTION_PARTS = 29;
    private static final int REQUEST_PARTS = 30;
    /** The rest is for buffers. */
    private static final int ALL_PARTS = 32;

    /** Buffers that are larger or kept longer leave a part of the room to the others. */
    public enum Buffer {
        OUTPUT(4),
        COMPRESSION(3),
        STREAM_COMPRESSION(2);

        private final int quarters;

        Buffer(int quarters) {
            this.quarters = quarters;
        }
    }

    private final MonotonicClock clock;
    private final Rejections rejections = new Rejections();
    private final Tier calls = new Tier(Limit.HTTP_CALLS, CALL_PARTS, MIN_CONNECTIONS / 4, "HTTP calls");
    private final Tier waiting =
            new Tier(Limit.HTTP_WAITING_CALLS, WAITING_PARTS, MIN_CONNECTIONS / 2, "waiting HTTP calls");
    private final FairShares shortCalls = new FairShares();
    private final Occupants<Call> waitingCalls = new Occupants<>();
    /** The connections of more than {@link #LARGE_CONNECTION_BYTES}, and whether the last check found them bloated. */
    private final Map<Connection, Boolean> large = new HashMap<>();
    /** The longest idle first. */
    private final SequencedSet<Connection> idle = new LinkedHashSet<>();

    private HeapAccount heap = HeapAccount.fixed(STARTUP_BYTES);
    private IntSupplier maxConnections = () -> MIN_CONNECTIONS;
    private final Set<Connection> open = new LinkedHashSet<>();
    private int reservedCalls;
    private long connectionBytes;
    private long bufferBytes;

    public HttpBudget(MonotonicClock clock) {
        this.clock = clock;
    }

    /** The time on the clock of the grace periods. */
    public long nanos() {
        return clock.nanos();
    }

    /** Moves the charges to the limits of a broker that has started. The listener outlives its brokers. */
    public synchronized void useLimits(HeapAccount account, IntSupplier connections) {
        heap.set(0);
        heap = account;
        maxConnections = connections;
        record();
    }

    /**
     * Admits a connection, and closes idle ones if that is needed. Empty if those are still in their grace period.
     *
     * @param acceptedNanos one that has itself waited for a grace period no longer respects that of others
     * @param evict closes the connection; must not block
     */
    public Optional<Connection> tryConnect(long bytes, long acceptedNanos, Runnable evict) {
        List<Connection> evicted = new ArrayList<>();
        try {
            synchronized (this) {
                while (open.size() >= maxConnections.getAsInt() || !fits(bytes, CONNECTION_PARTS)) {
                    if (idle.isEmpty()) {
                        // The limits have fallen below what the calls hold. A probe must still be able to connect.
                        break;
                    }
                    if (!evictOldest(null, hasElapsed(acceptedNanos), evicted)) {
                        return Optional.empty();
                    }
                }
                var connection = new Connection(evict);
                open.add(connection);
                connection.becomeIdle();
                connection.add(bytes);
                return Optional.of(connection);
            }
        } finally {
            evicted.forEach(connection -> connection.evict.run());
        }
    }

    private boolean evictOldest(@Nullable Connection spared, boolean isUrgent, List<Connection> evicted) {
        Optional<Connection> oldest = idle.stream()
                .filter(connection -> !connection.equals(spared))
                .findFirst()
                .filter(connection -> isUrgent || hasElapsed(connection.idleSinceNanos));
        oldest.ifPresent(connection -> {
            connection.close();
            evicted.add(connection);
        });
        return oldest.isPresent();
    }

    /** Reserves a buffer that a response can do without. Return it with {@link #releaseBuffer}. */
    public synchronized boolean tryReserveBuffer(long bytes, Buffer kind) {
        if (bufferBytes + bytes > parts(ALL_PARTS - REQUEST_PARTS) / 4 * kind.quarters) {
            return false;
        }
        bufferBytes += bytes;
        record();
        return true;
    }

    public synchronized void releaseBuffer(long bytes) {
        bufferBytes -= bytes;
        record();
    }

    public synchronized List<LimitUsage> limits() {
        return List.of(
                calls.usage().heldBy(shortCalls.largest(calls.room())),
                waiting.usage().heldBy(waitingCalls.largest()));
    }

    /**
     * Closes the connections that keep many streams which are not calls, such as unread errors, while memory is short.
     * No share counts those. Call it about twice per second.
     */
    public void closeBloatedConnections() {
        List<Connection> evicted = new ArrayList<>();
        synchronized (this) {
            boolean isShort = calls.bytes > parts(WAITING_PARTS) / 2;
            large.replaceAll((connection, wasBloated) -> {
                boolean isBloated = isShort
                        && connection.openCalls > 0
                        && connection.bytes > LARGE_CONNECTION_BYTES + connection.openCalls * MAX_STREAM_BYTES;
                if (isBloated && wasBloated) {
                    evicted.add(connection);
                    rejections.countEviction(Limit.HTTP_CALLS);
                }
                return isBloated;
            });
            evicted.forEach(Connection::close);
        }
        evicted.forEach(connection -> connection.evict.run());
    }

    /** Closes the connections whose latest call came from one of these holders, and returns their number. */
    public int closeAll(Predicate<Holder> isSelected) {
        List<Connection> selected;
        synchronized (this) {
            selected =
                    open.stream().filter(each -> isSelected.test(each.latest)).toList();
            selected.forEach(Connection::close);
        }
        selected.forEach(connection -> connection.evict.run());
        return selected.size();
    }

    private boolean hasElapsed(long graceStartNanos) {
        return clock.nanos() - graceStartNanos >= GRACE_PERIOD.toNanos();
    }

    private boolean fits(long bytes, int parts) {
        return connectionBytes + bytes <= parts(parts);
    }

    private long parts(int count) {
        return limitBytes() / ALL_PARTS * count;
    }

    private long limitBytes() {
        return Math.min(heap.maxBytes(), Math.max(heap.limitBytes(), heap.usedBytes()));
    }

    /** Also claims the room that waiting calls leave to others, so that other rows of the heap cannot take it. */
    private void record() {
        long claimedBytes = Math.min(limitBytes(), waiting.bytes / WAITING_PARTS * ALL_PARTS);
        heap.set(Math.max(claimedBytes, connectionBytes + bufferBytes));
    }

    /** The connections that have calls of one kind. */
    private final class Tier {
        private final Limit limit;
        private final int parts;
        private final int connectionsLeftFree;
        private final String title;
        private int calls;
        private int connections;
        private long bytes;

        Tier(Limit limit, int parts, int connectionsLeftFree, String title) {
            this.limit = limit;
            this.parts = parts;
            this.connectionsLeftFree = connectionsLeftFree;
            this.title = title;
        }

        /** @param own the calls that the connection has in this tier already */
        boolean admits(Connection connection, int own) {
            return own > 0 ? freeBytes() >= 0 : freeBytes() >= connection.bytes && freeConnections() > 0;
        }

        /** @param own the calls that the connection has in this tier without this one */
        void add(Connection connection, int own, int count) {
            calls += count;
            if (own == 0) {
                connections += count;
                bytes += count * connection.bytes;
            }
        }

        long freeBytes() {
            return parts(parts) - bytes;
        }

        int freeConnections() {
            return maxConnections.getAsInt() - connectionsLeftFree - connections;
        }

        FailureException reject() {
            return reject("this broker serves " + calls + " " + title + " already");
        }

        FailureException reject(String cause) {
            rejections.count(limit);
            return limit.failure(ErrorReason.THROTTLED, cause)
                    .withRetryAfterMs(RETRY_MS)
                    .toException();
        }

        LimitUsage usage() {
            return rejections.usage(limit, calls, calls + room());
        }

        /** How many further calls fit, if they are like the open ones. */
        long room() {
            long callBytes = calls == 0 ? TYPICAL_CALL_BYTES : Math.max(1, bytes / calls);
            long callsPerConnection = calls == 0 ? 1 : calls / connections;
            return Math.max(0, Math.min(freeBytes() / callBytes, freeConnections() * callsPerConnection));
        }
    }

    /** The charge of one connection. */
    public final class Connection implements AutoCloseable {
        private final Runnable evict;
        private long bytes;
        private int openCalls;
        private int waitingCalls;
        private long idleSinceNanos;
        private volatile Holder latest = Holder.BROKER;
        private boolean isClosed;

        private Connection(Runnable evict) {
            this.evict = evict;
        }

        /** Charges a request, and closes other idle connections if that is needed. Returns false without room. */
        public boolean tryGrow(long more) {
            List<Connection> evicted = new ArrayList<>();
            try {
                synchronized (HttpBudget.this) {
                    if (isClosed) {
                        return false;
                    }
                    // Only idle connections can be closed, so the others must not take the room of new ones.
                    boolean hasRoom = openCalls == 0
                            ? bytes + more <= LARGE_CONNECTION_BYTES
                                    || connectionBytes - calls.bytes + more <= parts(IDLE_PARTS)
                            : calls.freeBytes() >= more;
                    while (hasRoom && !fits(more, REQUEST_PARTS)) {
                        hasRoom = evictOldest(this, false, evicted);
                    }
                    if (hasRoom) {
                        add(more);
                    } else {
                        rejections.count(Limit.HTTP_CALLS);
                    }
                    return hasRoom;
                }
            } finally {
                evicted.forEach(connection -> connection.evict.run());
            }
        }

        /** Names the client until its first call. */
        public void setHost(String host) {
            latest = Holder.beforeLogin(host);
        }

        public void shrink(long less) {
            synchronized (HttpBudget.this) {
                if (!isClosed) {
                    add(-less);
                }
            }
        }

        private void add(long more) {
            bytes += more;
            connectionBytes += more;
            calls.bytes += openCalls > 0 ? more : 0;
            waiting.bytes += waitingCalls > 0 ? more : 0;
            if (bytes > LARGE_CONNECTION_BYTES) {
                large.putIfAbsent(this, false);
            } else if (!large.isEmpty()) {
                large.remove(this);
            }
            record();
        }

        /** Restarts the grace period, for a request that is not a call. */
        public void touch() {
            synchronized (HttpBudget.this) {
                becomeIdle();
            }
        }

        private void becomeIdle() {
            if (openCalls == 0 && !isClosed) {
                idleSinceNanos = clock.nanos();
                idle.addLast(this);
            }
        }

        /**
         * Whether the client should be told to close the connection after its response. Connections that are never idle
         * for the grace period would otherwise delay new ones.
         */
        public boolean isCrowded() {
            synchronized (HttpBudget.this) {
                return open.size() > maxConnections.getAsInt() - calls.connectionsLeftFree || !fits(0, CALL_PARTS);
            }
        }

        /**
         * @param evict ends the call for a reason; called on any thread, and must not block
         * @throws FailureException {@code THROTTLED} at the limit, or at the holder's fair share of it
         */
        public Call openCall(Holder holder, Consumer<Failure> evict) throws FailureException {
            synchronized (HttpBudget.this) {
                boolean isFair = shortCalls.admits(holder.name(), 1, calls.room());
                boolean isReserved = !(isFair && calls.admits(this, openCalls));
                if (isClosed
                        || (isReserved && (holder.kind() != Holder.Kind.ADMINISTRATOR || reservedCalls >= RESERVE))) {
                    throw isFair
                            ? calls.reject()
                            : calls.reject(holder.name() + " has its fair share of the HTTP calls");
                }
                latest = holder;
                reservedCalls += isReserved ? 1 : 0;
                shortCalls.add(holder.name(), 1);
                calls.add(this, openCalls++, 1);
                idle.remove(this);
                return new Call(this, holder.name(), isReserved, evict);
            }
        }

        /** Releases the memory of the connection and its requests. Idempotent. */
        @Override
        public void close() {
            synchronized (HttpBudget.this) {
                if (!isClosed) {
                    add(-bytes);
                    isClosed = true;
                    open.remove(this);
                    idle.remove(this);
                }
            }
        }
    }

    /** The admission of one call, which keeps its connection from being closed. */
    public final class Call implements AutoCloseable {
        private final Connection connection;
        private final String holder;
        private final boolean isReserved;
        private final Consumer<Failure> evict;
        private boolean isDisplaced;

        private Call(Connection connection, String holder, boolean isReserved, Consumer<Failure> evict) {
            this.connection = connection;
            this.holder = holder;
            this.isReserved = isReserved;
            this.evict = evict;
        }

        /**
         * Admits the call as a long poll or stream.
         *
         * @throws FailureException {@code THROTTLED} at the limit, unless the holder is under its fair share of it
         */
        public void allowWaiting() throws FailureException {
            if (!tryWait()) {
                synchronized (HttpBudget.this) {
                    throw waiting.reject();
                }
            }
        }

        /**
         * Counts a call that has turned out to be slow as waiting. Without room for that, it goes on as a short call
         * while those have enough.
         *
         * @throws FailureException {@code THROTTLED} if the call must end
         */
        public void allowSlow() throws FailureException {
            boolean isWaiting = tryWait();
            synchronized (HttpBudget.this) {
                boolean isScarce = calls.bytes > parts(SCARCE_PARTS)
                        || calls.freeConnections() < (waiting.connectionsLeftFree - calls.connectionsLeftFree) / 2;
                if (!isWaiting && isScarce) {
                    throw waiting.reject();
                }
            }
        }

        private boolean tryWait() {
            Call displaced = null;
            try {
                synchronized (HttpBudget.this) {
                    if (isDisplaced || waitingCalls.contains(this)) {
                        return !isDisplaced;
                    }
                    if (!waiting.admits(connection, connection.waitingCalls)) {
                        SequencedSet<Call> others = waitingCalls.displacedBy(holder);
                        if (others.isEmpty()) {
                            return false;
                        }
                        displaced = others.getLast();
                        displaced.isDisplaced = true;
                        displaced.stopWaiting();
                        rejections.countEviction(Limit.HTTP_WAITING_CALLS);
                        // A stream frees less than a connection takes, so several may have to go before this one fits.
                        if (waiting.freeBytes() < -parts(1) || waiting.freeConnections() < -RESERVE) {
                            return false;
                        }
                    }
                    shortCalls.add(holder, -1);
                    waitingCalls.put(this, holder);
                    waiting.add(connection, connection.waitingCalls++, 1);
                    record();
                    return true;
                }
            } finally {
                if (displaced != null) {
                    displaced.evict.accept(Evictor.displaced(Limit.HTTP_WAITING_CALLS, displaced.holder));
                }
            }
        }

        private void stopWaiting() {
            if (waitingCalls.remove(this)) {
                waiting.add(connection, --connection.waitingCalls, -1);
                shortCalls.add(holder, 1);
            }
        }

        /** Call it once. */
        @Override
        public void close() {
            synchronized (HttpBudget.this) {
                stopWaiting();
                shortCalls.add(holder, -1);
                reservedCalls -= isReserved ? 1 : 0;
                calls.add(connection, --connection.openCalls, -1);
                connection.becomeIdle();
                record();
            }
        }
    }
}
