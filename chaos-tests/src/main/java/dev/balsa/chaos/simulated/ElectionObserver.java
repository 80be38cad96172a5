package dev.balsa.chaos.simulated;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.raft.runtime.PeerTransport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;

/**
 * A broker's Raft transport that reports the first message that a replica sends as the leader of a term. No leader can
 * change another replica before that, however briefly it leads.
 */
final class ElectionObserver implements PeerTransport {
    private final PeerTransport transport;
    private final ObjIntConsumer<RaftGroupId> listener;
    private final Map<RaftGroupId, Integer> terms = new HashMap<>();

    ElectionObserver(PeerTransport transport, ObjIntConsumer<RaftGroupId> listener) {
        this.transport = transport;
        this.listener = listener;
    }

    @Override
    public void send(int brokerId, List<GroupMessage> messages) {
        for (GroupMessage sent : messages) {
            RaftMessage message = sent.message();
            if ((message instanceof RaftMessage.AppendEntries || message instanceof RaftMessage.Heartbeat)
                    && message.term() != terms.getOrDefault(sent.group(), 0)) {
                terms.put(sent.group(), message.term());
                listener.accept(sent.group(), message.term());
            }
        }
        transport.send(brokerId, messages);
    }

    @Override
    public void close() {
        transport.close();
    }
}
