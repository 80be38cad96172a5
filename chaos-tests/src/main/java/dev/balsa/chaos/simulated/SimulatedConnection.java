package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.EventQueue;
import io.grpc.Status;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A connection between two processes. It multiplexes streams and preserves order in each direction. */
final class SimulatedConnection {
    /** One end of a stream. */
    interface End {
        /** Called when the connection is lost. */
        void onDisconnect(Status status);
    }

    private static final class Pipe {
        private final int from;
        private final int to;
        private final SimulatedProcess sender;
        private final SimulatedProcess receiver;
        private final Bottleneck.Flow flow;
        /** Messages that could not be delivered yet, in order. */
        private final ArrayDeque<Runnable> stalled = new ArrayDeque<>();

        private long lastArrivalUs;

        Pipe(SimulatedNetwork network, SimulatedProcess sender, SimulatedProcess receiver) {
            this.from = sender.host();
            this.to = receiver.host();
            this.sender = sender;
            this.receiver = receiver;
            this.flow = network.link(from, to).bottleneck().newFlow();
        }
    }

    private final SimulatedNetwork network;
    private final SimulatedProcess client;
    private final SimulatedProcess server;
    private final long keepAliveUs;
    private final Pipe up;
    private final Pipe down;
    private final Set<End> clientEnds = new LinkedHashSet<>();
    private final Set<End> serverEnds = new LinkedHashSet<>();
    private boolean isClosed;

    /** @param keepAliveUs time without a response after which the connection is closed */
    SimulatedConnection(SimulatedNetwork network, SimulatedProcess client, SimulatedProcess server, long keepAliveUs) {
        this.network = network;
        this.client = client;
        this.server = server;
        this.keepAliveUs = keepAliveUs;
        this.up = new Pipe(network, client, server);
        this.down = new Pipe(network, server, client);
        network.onOpened(this);
    }

    SimulatedProcess client() {
        return client;
    }

    SimulatedProcess server() {
        return server;
    }

    boolean isOpen() {
        return !isClosed;
    }

    /** Whether a call still awaits its response. */
    boolean isInUse() {
        return !isClosed && !clientEnds.isEmpty();
    }

    void addClientEnd(End end) {
        clientEnds.add(end);
    }

    void addServerEnd(End end) {
        serverEnds.add(end);
    }

    void removeClientEnd(End end) {
        clientEnds.remove(end);
    }

    void removeServerEnd(End end) {
        serverEnds.remove(end);
    }

    // ---- sending ------------------------------------------------------------------------------------------------

    void toServer(Runnable arrival) {
        toServer(0, arrival);
    }

    void toServer(int payloadBytes, Runnable arrival) {
        transmit(up, payloadBytes, arrival);
    }

    void toClient(Runnable arrival) {
        toClient(0, arrival);
    }

    void toClient(int payloadBytes, Runnable arrival) {
        transmit(down, payloadBytes, arrival);
    }

    private void transmit(Pipe pipe, int payloadBytes, Runnable arrival) {
        if (isClosed) {
            return;
        }
        EventQueue queue = network.world().queue();
        long sentUs = queue.nowUs() + pipe.sender.cpu().aheadUs();
        long arrivesUs = Math.max(pipe.lastArrivalUs + 1, sentUs + network.latencyUs(pipe.from, pipe.to));
        pipe.lastArrivalUs = arrivesUs;
        queue.at(arrivesUs, () -> {
            if (!isClosed) {
                pipe.flow.send(payloadBytes, () -> arrive(pipe, arrival));
            }
        });
    }

    private void arrive(Pipe pipe, Runnable arrival) {
        if (isClosed) {
            return;
        }
        if (pipe.stalled.isEmpty() && isPassable(pipe)) {
            deliver(pipe, arrival);
        } else {
            pipe.stalled.add(arrival);
        }
    }

    private boolean isPassable(Pipe pipe) {
        return !network.link(pipe.from, pipe.to).isCut() && network.hasPower(pipe.to);
    }

    /** Delivers a message, or resets the connection, as TCP does, if the receiving process is dead. */
    private void deliver(Pipe pipe, Runnable arrival) {
        if (!pipe.receiver.isDead()) {
            pipe.receiver.in(0, arrival);
        } else if (!network.link(pipe.to, pipe.from).isCut()) {
            end(resetStatus(), pipe == up ? client : server, network.latencyUs(pipe.to, pipe.from));
            close();
        }
    }

    /** Delivers stalled messages if the link is up again. */
    void deliverStalled() {
        for (Pipe pipe : List.of(up, down)) {
            while (!isClosed && !pipe.stalled.isEmpty() && isPassable(pipe)) {
                deliver(pipe, pipe.stalled.remove());
            }
        }
    }

    // ---- disconnects ----

    /** Fails the connection on both sides if the link stays cut for the keepalive timeout. */
    void onLinkCut(int from, int to) {
        boolean concerns = (from == up.from && to == up.to) || (from == down.from && to == down.to);
        if (!concerns) {
            return;
        }
        long cutNumber = network.link(from, to).cutNumber();
        network.world().queue().in(keepAliveUs, () -> {
            if (network.link(from, to).isCut() && network.link(from, to).cutNumber() == cutNumber) {
                failKeepAlive();
            }
        });
    }

    private void failKeepAlive() {
        Status status = Status.UNAVAILABLE.withDescription("Keepalive failed. The connection is likely gone");
        end(status, client, 0);
        end(status, server, 0);
        close();
    }

    /** Called when one side disappears silently, as in a power cut. */
    void scheduleKeepAliveFailure() {
        network.world().queue().in(keepAliveUs, () -> {
            if (!isClosed) {
                failKeepAlive();
            }
        });
    }

    void reset() {
        Status status = resetStatus();
        end(status, client, 0);
        end(status, server, 0);
        close();
    }

    private static Status resetStatus() {
        return Status.UNAVAILABLE
                .withDescription("io exception")
                .withCause(new IOException("Connection reset by peer"));
    }

    void onProcessDeath(SimulatedProcess dead) {
        if (dead != client && dead != server) {
            return;
        }
        SimulatedProcess other = dead == client ? server : client;
        if (network.link(dead.host(), other.host()).isCut()) {
            // The reset packet is lost, so the survivor notices only at the keepalive timeout.
            scheduleKeepAliveFailure();
            return;
        }
        end(resetStatus(), other, network.latencyUs(dead.host(), other.host()));
        close();
    }

    /** Closes the connection gracefully from one side. */
    void closeBy(SimulatedProcess side) {
        if (isClosed) {
            return;
        }
        SimulatedProcess other = side == client ? server : client;
        Status status = Status.UNAVAILABLE.withDescription("the other side has closed the connection");
        end(status, side, 0);
        if (!network.link(side.host(), other.host()).isCut()) {
            end(status, other, network.latencyUs(side.host(), other.host()));
        } else {
            // The other side notices only at the keepalive timeout.
            end(status, other, keepAliveUs);
        }
        close();
    }

    private void end(Status status, SimulatedProcess side, long afterUs) {
        List<End> ends = List.copyOf(side == client ? clientEnds : serverEnds);
        if (!ends.isEmpty()) {
            side.in(afterUs, () -> ends.forEach(end -> end.onDisconnect(status)));
        }
    }

    private void close() {
        isClosed = true;
        up.flow.close();
        down.flow.close();
        network.onClosed(this);
    }
}
