package dev.balsa.broker.grpc.limits;

import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.limit.Holder;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.common.net.TransferProgress;
import dev.balsa.raft.runtime.MonotonicClock;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks client connections and evicts stalled ones under memory pressure. Closing a connection is the only way
 * to reclaim its unread responses and partial requests. Thread-safe.
 */
public final class ClientConnections {
    private static final Logger LOG = LoggerFactory.getLogger(ClientConnections.class);

    /** Long enough for a client that runs at a tenth of the broker's speed. */
    private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(10);
    /** Applies to connections whose partial messages keep other connections paused. */
    private static final long SHORT_STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** Their calls may use the reserve for administrators. Every command starts by reading the metadata. */
    private static final Pattern ADMINISTRATIVE = Pattern.compile(
            "balsa\\.v1\\.(Backup|Cluster|Config|Maintenance|Membership|Metadata|Partition|Security|Topic)Service/.*"
                    + "|.*/(List|Describe|Delete|Reset|Abort)(?!Offsets$).*");

    private final Holders holders;
    private final Map<String, Boolean> administrativeMethods = new ConcurrentHashMap<>();
    private final MonotonicClock clock;
    private final ClientMemory budgets;
    private final InboundMemory inbound;
    private final Set<ClientConnection> connections = ConcurrentHashMap.newKeySet();
    private long nextCheckNanos;

    /** The signature of {@link dev.balsa.broker.api.access.AccessControl#holder}. */
    public interface Holders {
        Holder of(Principal principal, String host, String listener, boolean isAdministrative);
    }

    /** For a server whose calls no share limits. */
    public ClientConnections(MonotonicClock clock, ClientMemory budgets, long inboundBytes) {
        this(clock, budgets, inboundBytes, (_, _, _, _) -> Holder.BROKER);
    }

    /** @param inboundBytes limits the direct memory of partially received and unconsumed messages */
    public ClientConnections(MonotonicClock clock, ClientMemory budgets, long inboundBytes, Holders holders) {
        this.holders = holders;
        this.clock = clock;
        this.budgets = budgets;
        this.inbound = new InboundMemory(inboundBytes);
        this.nextCheckNanos = clock.nanos();
    }

    static ClientConnections unbounded() {
        return new ClientConnections(
                () -> 0, ClientMemory.of(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE), Long.MAX_VALUE);
    }

    ClientMemory budgets() {
        return budgets;
    }

    /** Returns the holder of a call of a method that this broker serves. */
    public Holder holder(Principal principal, String host, String listener, MethodDescriptor<?, ?> method) {
        boolean isAdministrative = administrativeMethods.computeIfAbsent(
                method.getFullMethodName(), name -> ADMINISTRATIVE.matcher(name).matches());
        return holders.of(principal, host, listener, isAdministrative);
    }

    InboundMemory inbound() {
        return inbound;
    }

    long nowNanos() {
        return clock.nanos();
    }

    /** Returns the tracer factory that accounts for a listener's calls. */
    public ServerStreamTracer.Factory tracers() {
        return new ServerStreamTracer.Factory() {
            @Override
            public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
                return new CallTracer(ClientConnections.this);
            }
        };
    }

    /** A connection of another transport, for the duration of one call. */
    public record SingleCall(CallTracer tracer, Runnable close) {}

    /** @param evict closes the connection; must not block */
    public SingleCall openSingleCall(String address, Runnable evict) {
        ClientConnection connection = new ClientConnection(address, clock.nanos(), _ -> evict.run());
        CallTracer tracer = new CallTracer(this);
        tracer.attachTo(connection);
        opened(connection);
        return new SingleCall(tracer, () -> {
            tracer.streamClosed(Status.OK);
            closed(connection);
        });
    }

    TransferProgress progressOf(ClientConnection connection) {
        return new TransferProgress(() -> connection.received(clock.nanos()), () -> connection.sent(clock.nanos()));
    }

    void readsResumed(ClientConnection connection) {
        connection.resumed(clock.nanos());
    }

    void opened(ClientConnection connection) {
        connections.add(connection);
    }

    void closed(ClientConnection connection) {
        connections.remove(connection);
    }

    /** Evicts stalled connections that use a budget that is running low. Call frequently, from one thread. */
    public void evictSlowClients() {
        long now = clock.nanos();
        if (now - nextCheckNanos < 0) {
            return;
        }
        nextCheckNanos = now + CHECK_INTERVAL_NANOS;
        // Poll every budget, since polling clears its flag.
        boolean responsesLow = budgets.responses().pollShortage();
        boolean requestsLow = budgets.requests().pollShortage();
        boolean inboundLow = inbound.isLow();
        boolean othersPaused = inbound.isAnyPaused();
        if (!responsesLow && !requestsLow && !inboundLow) {
            return;
        }
        for (ClientConnection connection : connections) {
            boolean blocksInbound = inboundLow && connection.isLarge();
            boolean usesScarceMemory = blocksInbound
                    || (responsesLow && connection.shares.responses().usedBytes() >= ClientConnection.EXEMPT_BYTES)
                    || (requestsLow && connection.shares.requests().usedBytes() >= ClientConnection.EXEMPT_BYTES);
            long timeoutNanos = blocksInbound && othersPaused ? SHORT_STALL_TIMEOUT_NANOS : STALL_TIMEOUT_NANOS;
            if (usesScarceMemory && connection.isStalled(now, timeoutNanos)) {
                evict(connection, TimeUnit.NANOSECONDS.toSeconds(timeoutNanos));
            }
        }
    }

    private static void evict(ClientConnection connection, long seconds) {
        LOG.warn(
                "Closing connection {}: it has stalled for {} s while other clients wait for memory",
                connection,
                seconds);
        connection.evict("this broker is short of memory and has waited " + seconds
                + " s for this client to read a response or finish a request; reconnect, and read responses"
                + " promptly or request less at a time");
    }
}
