package dev.balsa.chaos.simulated;

import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.PeerThread;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.peer.transport.TransportSettings;
import dev.balsa.common.net.Endpoint;
import java.time.Duration;

/** The Raft connections of a simulated broker, which all run on its network thread. */
record SimulatedRaftChannels(SimulatedNetwork network, SimulatedProcess process, TransportSettings settings, int loops)
        implements RaftChannels {
    @Override
    public PeerThread thread(int loop) {
        return new SimulatedPeerSocket.NetworkThread(process);
    }

    @Override
    public PeerSocket open(Endpoint address, int loop) {
        var timeouts = new SimulatedChannel.Timeouts(
                microseconds(settings.connectTimeout()), microseconds(settings.unacknowledgedTimeout()));
        return SimulatedPeerSocket.connect(
                process, new SimulatedChannel(network, process, address.toString(), timeouts));
    }

    @Override
    public void close() {}

    private static long microseconds(Duration duration) {
        return duration.toNanos() / 1_000;
    }
}
