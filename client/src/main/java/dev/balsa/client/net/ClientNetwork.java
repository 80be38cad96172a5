package dev.balsa.client.net;

import dev.balsa.client.config.ClientKeys;
import dev.balsa.client.config.OptionValues;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Owns the connections of one client, and routes around the brokers that it cannot reach. Its state grows only with the
 * number of broker addresses. See {@code docs/reference/client-contract.md}. Thread-safe.
 */
public final class ClientNetwork implements AutoCloseable {
    /** The number of other brokers that are probed when one is silent. */
    private static final int PROBED_BROKERS = 2;

    private static final long MIN_RECONNECT_MS = 2_000;
    private static final long MAX_RECONNECT_MS = 30_000;

    private final ChannelFactory factory;
    private final List<String> bootstrap;
    private final boolean singleAddress;
    private final ClientClock clock;
    private final Ticker ticker;
    private final Map<String, BrokerMonitor> monitors = new ConcurrentHashMap<>();
    /** By the address of a leader, how often its forwarding broker has been replaced. */
    private final Map<String, Integer> rotations = new ConcurrentHashMap<>();

    private final AtomicBoolean forwarded = new AtomicBoolean();
    private volatile List<String> brokers;
    private long reconnectAtMs = -Ticker.NEVER;
    private long reconnectDelayMs;
    private volatile boolean closed;

    /**
     * The way to a leader or coordinator.
     *
     * @param leader its address
     * @param endpoint the address to connect to
     */
    public record Route(String leader, String endpoint, boolean isForwarded) {}

    /** @param timer runs a task after 100 ms */
    public ClientNetwork(
            ChannelFactory factory, List<String> bootstrap, boolean singleAddress, ClientClock clock, Executor timer) {
        this.factory = factory;
        this.bootstrap = List.copyOf(bootstrap);
        this.brokers = this.bootstrap;
        this.singleAddress = singleAddress;
        this.clock = clock;
        this.ticker = new Ticker(timer, this::tick, this::hasWork);
    }

    /**
     * Creates the network of a client with these options.
     *
     * @param checks runs the periodic checks, which do not block. A client that reads sockets on its own thread passes
     *     that thread, so that its delays are not blamed on a broker.
     */
    public static ClientNetwork of(OptionValues options, ChannelFactory factory, ClientClock clock, Executor checks) {
        return new ClientNetwork(
                factory,
                options.list("bootstrap.servers"),
                options.flag(ClientKeys.SINGLE_ADDRESS.name()),
                clock,
                CompletableFuture.delayedExecutor(Ticker.TICK_MS, TimeUnit.MILLISECONDS, checks));
    }

    /** Returns a separate set of connections, for one kind of traffic. */
    public BrokerChannels newChannels() {
        return new BrokerChannels(this, factory);
    }

    /** Like {@link #newChannels()}, with I/O on the given loop, whose thread must also run the checks. */
    public BrokerChannels newChannels(SocketLoop sockets) {
        return new BrokerChannels(this, factory.servedBy(sockets));
    }

    synchronized Connection newConnection(String endpoint, ChannelFactory channels) {
        Connection connection = new Connection(endpoint, singleAddress, channels, clock, ticker, this::closeIdle);
        monitor(endpoint).add(connection);
        if (closed) {
            connection.close();
        }
        return connection;
    }

    private synchronized BrokerMonitor monitor(String endpoint) {
        return monitors.computeIfAbsent(
                endpoint,
                key -> new BrokerMonitor(
                        new Connection(key, singleAddress, factory, clock, ticker, sinceMs -> {}), ticker));
    }

    public boolean isSingleAddress() {
        return singleAddress;
    }

    /** Returns the addresses to which the client may connect; never empty. */
    public List<String> brokers() {
        return brokers;
    }

    /** Replaces the addresses that the cluster advertises. Single-address mode ignores them. */
    public void onDiscovered(Collection<String> endpoints) {
        if (!singleAddress) {
            brokers = Stream.concat(endpoints.stream(), bootstrap.stream())
                    .filter(endpoint -> !endpoint.isEmpty())
                    .distinct()
                    .toList();
        }
    }

    /** Also probes an unreachable broker in the background, since the caller has a use for it. */
    public boolean isUnreachable(String endpoint) {
        BrokerMonitor monitor = monitors.get(endpoint);
        if (monitor == null || !monitor.isUnreachable()) {
            return false;
        }
        monitor.requestProbe();
        return true;
    }

    /** Returns the current way to the leader or coordinator with this address. */
    public Route route(String leader) {
        if (!singleAddress && Leader.hasAddress(leader) && !isUnreachable(leader)) {
            return new Route(leader, leader, false);
        }
        List<String> reachable =
                brokers.stream().filter(broker -> !isUnreachable(broker)).toList();
        List<String> candidates = reachable.isEmpty() ? brokers : reachable;
        forwarded.set(true);
        int index = Math.floorMod(leader.hashCode() + rotations.getOrDefault(leader, 0), candidates.size());
        return new Route(leader, candidates.get(index), true);
    }

    /** Returns whether a request was forwarded since the last call. No error then reveals a change of leader. */
    boolean takeForwarded() {
        return forwarded.getAndSet(false);
    }

    /** Lets another broker forward the next requests, if this one may have lost contact with the leader. */
    public void onFailure(Route route, BrokerFailure failure) {
        if (route.isForwarded() && failure.isUnavailable() && route.equals(route(route.leader()))) {
            rotations.merge(route.leader(), 1, Integer::sum);
            tryAnotherBrokerAt(route.endpoint());
        }
    }

    /** In single-address mode, reconnects at a bounded rate, so that a load balancer can choose another broker. */
    public void tryAnotherBrokerAt(String endpoint) {
        if (singleAddress && mayReconnect(clock.nowMs())) {
            monitor(endpoint).reconnect();
        }
    }

    /** Backs off, because no broker helps with a partition that has lost its majority. */
    private synchronized boolean mayReconnect(long nowMs) {
        if (nowMs < reconnectAtMs) {
            return false;
        }
        boolean isNewFailure = nowMs - reconnectAtMs > MAX_RECONNECT_MS;
        reconnectDelayMs = isNewFailure ? MIN_RECONNECT_MS : Math.min(MAX_RECONNECT_MS, reconnectDelayMs * 3 / 2);
        reconnectAtMs = nowMs + reconnectDelayMs;
        return true;
    }

    /** A firewall that has forgotten one connection has probably forgotten the idle ones too. */
    private void closeIdle(long sinceMs) {
        monitors.values().forEach(monitor -> monitor.closeIdle(sinceMs));
    }

    private boolean hasWork() {
        return !closed && monitors.values().stream().anyMatch(BrokerMonitor::hasWork);
    }

    private void tick(long nowMs) {
        if (closed) {
            return;
        }
        long receivedAtMs = monitors.values().stream()
                .mapToLong(BrokerMonitor::receivedAtMs)
                .reduce(-Ticker.NEVER, Math::max);
        boolean isUndecided = false;
        for (BrokerMonitor monitor : monitors.values()) {
            isUndecided |= monitor.tick(nowMs, receivedAtMs);
        }
        if (isUndecided) {
            List<BrokerMonitor> others = brokers.stream()
                    .map(this::monitor)
                    .filter(monitor -> !monitor.isSuspected())
                    .toList();
            // The choice changes every second, because the chosen brokers may be down too.
            for (int i = 0; i < Math.min(PROBED_BROKERS, others.size()); i++) {
                others.get(Math.floorMod(nowMs / 1_000 * PROBED_BROKERS + i, others.size()))
                        .requestProbe();
            }
        }
    }

    /** Fails all calls and closes the connections. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        monitors.values().forEach(BrokerMonitor::close);
    }
}
