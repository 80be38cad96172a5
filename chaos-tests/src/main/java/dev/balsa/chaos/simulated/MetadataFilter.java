package dev.balsa.chaos.simulated;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerTransport;
import java.util.List;

/** A broker's Raft transport that drops the metadata log's messages from and to hosts that are cut off from it. */
record MetadataFilter(PeerTransport transport, SimulatedNetwork network, int host) implements PeerTransport {
    @Override
    public void send(int brokerId, List<GroupMessage> messages) {
        if (!network.isCutFromMetadata(host) && !network.isCutFromMetadata(brokerId)) {
            transport.send(brokerId, messages);
            return;
        }
        List<GroupMessage> kept = messages.stream()
                .filter(message -> !message.group().equals(RaftGroupId.METADATA) || belongsToSession(message.message()))
                .toList();
        if (!kept.isEmpty()) {
            transport.send(brokerId, kept);
        }
    }

    /** All groups share the liveness sessions, which any of them may route. */
    private static boolean belongsToSession(RaftMessage message) {
        return message instanceof RaftMessage.Ping
                || message instanceof RaftMessage.Pong
                || message instanceof RaftMessage.Wake
                || message instanceof RaftMessage.WakeAck;
    }

    @Override
    public void close() {
        transport.close();
    }
}
