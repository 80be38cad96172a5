package dev.balsa.raft.runtime;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches one iteration's messages by destination broker, so that they share a frame. */
final class Outbox {
    private final Map<Integer, List<GroupMessage>> byBroker = new HashMap<>();

    void add(GroupMessage message) {
        byBroker.computeIfAbsent(message.to().brokerId(), broker -> new ArrayList<>())
                .add(message);
    }

    /** Sends the batches. The transport takes ownership of the lists. */
    void flush(PeerTransport transport) {
        if (byBroker.isEmpty()) {
            return;
        }
        byBroker.forEach(transport::send);
        byBroker.clear();
    }
}
