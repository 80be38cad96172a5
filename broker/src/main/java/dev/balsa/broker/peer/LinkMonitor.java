package dev.balsa.broker.peer;

import dev.balsa.broker.error.Futures;
import dev.balsa.common.concurrent.SerialExecutor;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the route to each peer. It takes a detour if a peer responds to a ping through another broker and then not
 * to a direct one, and sends nothing while all links work. Time is counted in ticks, so that a pause of this process
 * never looks like a broken link. Thread-safe.
 */
public final class LinkMonitor implements AutoCloseable {
    /** The period at which the owner calls {@link #tick}. */
    public static final long TICK_MS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(LinkMonitor.class);

    /** An idle peer sends a frame at least every 1.5 s. */
    private static final int SILENT_TICKS = 4;

    private static final int PING_TICKS = 3;

    /** The direct pings in a row that end a working detour. */
    private static final int PINGS_TO_RETURN = 4;

    /** In a larger cluster, the brokers take turns. */
    private static final int MAX_CANDIDATES = 4;

    /** The Raft connections, as the monitor sees them. Must not block. */
    public interface Peers {
        /** Returns the other nodes. */
        List<PeerState> states();

        /** Moves the connections to a peer to its new route, and skips their backoff. */
        void connectNow(int brokerId);
    }

    /**
     * @param isConnected whether the outbound connections are established
     * @param frames changes whenever something arrives from the peer
     */
    public record PeerState(int id, String endpoint, boolean isConnected, long frames) {}

    private record Ping(CompletableFuture<Status.Code> result, long expiryTick) {}

    private final class Link {
        PeerState peer;
        long heardTick = ticks;

        /** The first connection may be slow, since both brokers are starting. */
        long dueTick = ticks + SILENT_TICKS;

        int directPings;
        int rotation;

        /** For pings through this peer. */
        @Nullable
        ManagedChannel channel;

        Link(PeerState peer) {
            this.peer = peer;
        }

        boolean isSilent() {
            return ticks - heardTick >= SILENT_TICKS;
        }

        boolean works() {
            return peer.isConnected() && !isSilent();
        }

        boolean worksDirectly() {
            return works() && !routes.hasDetour(peer.endpoint());
        }

        void disconnect() {
            if (channel != null) {
                channel.shutdownNow();
                channel = null;
            }
        }
    }

    private final PeerRoutes routes;
    private final CallChannels network;
    private final Peers peers;
    private final IntConsumer onUnreachable;
    private final SerialExecutor serial = new SerialExecutor(e -> LOG.error("Cannot check the links to peers", e));
    private final Map<Integer, Link> links = new TreeMap<>();
    private final List<Ping> pings = new ArrayList<>();
    private long ticks;
    private boolean isClosed;
    private volatile boolean isInMinority;

    /**
     * @param network opens direct channels
     * @param onUnreachable receives the id of a peer again and again, while it responds on no route
     */
    public LinkMonitor(PeerRoutes routes, CallChannels network, Peers peers, IntConsumer onUnreachable) {
        this.routes = routes;
        this.network = network;
        this.peers = peers;
        this.onUnreachable = onUnreachable;
    }

    /** Expires pings, and checks the links that are in doubt. */
    public void tick() {
        serial.execute(() -> {
            ticks++;
            update(isClosed ? List.of() : peers.states());
            for (Ping ping : pings) {
                if (isClosed || ticks >= ping.expiryTick()) {
                    ping.result().complete(Status.Code.DEADLINE_EXCEEDED);
                }
            }
            pings.removeIf(ping -> ping.result().isDone());
            long heard =
                    1 + links.values().stream().filter(link -> !link.isSilent()).count();
            isInMinority = 2 * heard <= 1 + links.size();
            boolean allWork = links.values().stream().allMatch(Link::works);
            for (Link link : links.values()) {
                if ((allWork && pings.isEmpty()) || !link.worksDirectly()) {
                    link.disconnect();
                }
                if (!link.worksDirectly() && ticks >= link.dueTick) {
                    check(link);
                }
            }
        });
    }

    /** Whether this broker hears at most half of the nodes, which shows seconds before its connections time out. */
    public boolean isInMinority() {
        return isInMinority;
    }

    private void update(List<PeerState> states) {
        Map<Integer, Link> gone = new TreeMap<>(links);
        links.clear();
        for (PeerState peer : states) {
            Link link = gone.get(peer.id());
            if (link != null && link.peer.endpoint().equals(peer.endpoint())) {
                gone.remove(peer.id());
                link.heardTick = peer.frames() == link.peer.frames() ? link.heardTick : ticks;
                link.peer = peer;
            } else {
                link = new Link(peer);
            }
            links.put(peer.id(), link);
        }
        for (Link link : gone.values()) {
            link.disconnect();
            reroute(link, link, false);
        }
    }

    /** The direct ping comes last, so that a peer that has only just returned gets no detour. */
    private void check(Link link) {
        String nextHop = routes.nextHop(link.peer.endpoint());
        Optional<Link> current = links.values().stream()
                .filter(via -> via.peer.endpoint().equals(nextHop) && via.worksDirectly())
                .findFirst();
        CompletableFuture<Optional<Link>> detour;
        if (current.isEmpty()) {
            detour = search(link, candidates(link));
        } else {
            detour = link.works() ? CompletableFuture.completedFuture(current) : search(link, List.of(current.get()));
        }
        long startTick = ticks;
        link.dueTick = Long.MAX_VALUE;
        var _ = detour.thenCompose(via -> {
                    // A slow detour suggests overload, and the direct ping also has to connect.
                    long timeoutTicks = PING_TICKS + (via.isPresent() ? 4 * (ticks - startTick) : 0);
                    return pingDirectly(link, timeoutTicks).thenAccept(responds -> decide(link, via, responds));
                })
                .whenComplete((_, thrown) -> {
                    link.dueTick = startTick + (link.works() ? 1 : 2);
                    if (thrown != null) {
                        LOG.error("Cannot check the link to broker {}", link.peer.id(), thrown);
                    }
                });
    }

    private List<Link> candidates(Link target) {
        List<Link> all = new ArrayList<>(links.values());
        all.removeIf(link -> !link.worksDirectly());
        Collections.rotate(all, target.rotation++ * MAX_CANDIDATES + target.peer.id());
        return all.subList(0, Math.min(all.size(), MAX_CANDIDATES));
    }

    /** Returns the first of the candidates through which the target responds. */
    private CompletableFuture<Optional<Link>> search(Link target, List<Link> candidates) {
        var detour = new Detour(target.peer.endpoint(), Detour.METHOD.getFullMethodName(), Traffic.PINGS);
        CompletableFuture<Optional<Link>> first = new CompletableFuture<>();
        List<CompletableFuture<Boolean>> attempts = new ArrayList<>();
        for (Link via : candidates) {
            if (via.channel == null) {
                via.channel = network.open(via.peer.endpoint());
            }
            attempts.add(ping(detour.newCall(via.channel, Detour.METHOD, CallOptions.DEFAULT), PING_TICKS)
                    .thenApply(code -> code == Status.Code.OK && first.complete(Optional.of(via))));
        }
        var _ = Futures.all(attempts).thenRun(() -> first.complete(Optional.empty()));
        return first;
    }

    /** Uses a new connection, as the traffic would. A broker that is starting does not serve pings yet. */
    private CompletableFuture<Boolean> pingDirectly(Link link, long timeoutTicks) {
        if (isClosed) {
            return CompletableFuture.completedFuture(false);
        }
        ManagedChannel channel = network.open(link.peer.endpoint());
        return ping(channel.newCall(Detour.METHOD, CallOptions.DEFAULT), timeoutTicks)
                .thenApply(code -> {
                    channel.shutdownNow();
                    return code == Status.Code.OK || code == Status.Code.UNIMPLEMENTED;
                });
    }

    /** The future completes on the serial executor. */
    private CompletableFuture<Status.Code> ping(ClientCall<byte[], byte[]> call, long timeoutTicks) {
        CompletableFuture<Status.Code> result = new CompletableFuture<>();
        pings.add(new Ping(result, ticks + timeoutTicks));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        result.complete(status.getCode());
                    }
                },
                new Metadata());
        call.halfClose();
        return result.whenCompleteAsync((_, _) -> call.cancel("the ping has ended", null), serial);
    }

    private void decide(Link link, Optional<Link> via, boolean respondsDirectly) {
        int id = link.peer.id();
        if (!link.equals(links.get(id))) {
            return;
        }
        link.directPings = respondsDirectly ? link.directPings + 1 : 0;
        if (respondsDirectly) {
            if ((via.isEmpty() || link.directPings >= PINGS_TO_RETURN) && reroute(link, link, via.isPresent())) {
                LOG.info("The direct link to broker {} works again", id);
            }
        } else if (via.isPresent()) {
            if (reroute(link, via.get(), false)) {
                LOG.warn(
                        "Broker {} at {} responds only through broker {}, which now carries the traffic; check the"
                                + " network between this broker and that address",
                        id,
                        link.peer.endpoint(),
                        via.get().peer.id());
            }
        } else if (!link.works() && !reroute(link, link, false) && link.isSilent()) {
            onUnreachable.accept(id);
        }
    }

    /** Returns whether the route has changed. */
    private boolean reroute(Link link, Link nextHop, boolean oldRouteWorks) {
        if (routes.nextHop(link.peer.endpoint()).equals(nextHop.peer.endpoint())) {
            return false;
        }
        routes.set(link.peer.endpoint(), nextHop.peer.endpoint(), oldRouteWorks);
        peers.connectNow(link.peer.id());
        return true;
    }

    /** Ends all pings and detours. */
    @Override
    public void close() {
        serial.execute(() -> isClosed = true);
        tick();
    }
}
