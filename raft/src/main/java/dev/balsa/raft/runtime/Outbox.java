package dev.balsa.raft.runtime;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches an event loop's messages by destination broker, so that they share a write to the socket. */
final class Outbox {
    private final Map<Integer, List<GroupMessage>> byBroker = new HashMap<>();

    void add(GroupMessage message) {
        byBroker.computeIfAbsent(message.to().brokerId(), _ -> new ArrayList<>())
                .add(message);
    }

    boolean isEmpty() {
        return byBroker.isEmpty();
    }

    /** The transport owns the lists afterwards. */
    void send(PeerTransport transport) {
        if (!byBroker.isEmpty()) {
            byBroker.forEach(transport::send);
            byBroker.clear();
        }
    }
}
