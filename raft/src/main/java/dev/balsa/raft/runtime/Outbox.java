package dev.balsa.raft.runtime;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Batches one iteration's messages by destination broker, so that they share a frame. */
final class Outbox {
    /** A part ends with the message that reaches this many entries. */
    static final int PART_ENTRIES = 32;

    private final Map<Integer, List<GroupMessage>> byBroker = new HashMap<>();

    void add(GroupMessage message) {
        byBroker.computeIfAbsent(message.to().brokerId(), broker -> new ArrayList<>())
                .add(message);
    }

    boolean isEmpty() {
        return byBroker.isEmpty();
    }

    /** Sends the batches. The transport takes ownership of the lists. */
    void flush(PeerTransport transport) {
        if (byBroker.isEmpty()) {
            return;
        }
        byBroker.forEach(transport::send);
        byBroker.clear();
    }

    /** Whether a batch has more entries than one part takes. */
    boolean hasSeveralParts() {
        for (List<GroupMessage> batch : byBroker.values()) {
            if (endOfPart(batch) < batch.size()) {
                return true;
            }
        }
        return false;
    }

    /** Sends each broker its control messages and the first part of its data. Both keep their order. */
    void sendPart(PeerTransport transport) {
        byBroker.replaceAll((broker, batch) -> {
            int end = endOfPart(batch);
            List<GroupMessage> part = new ArrayList<>(batch.subList(0, end));
            List<GroupMessage> rest = new ArrayList<>();
            batch.subList(end, batch.size()).forEach(each -> (each.message().isData() ? rest : part).add(each));
            transport.send(broker, part);
            return rest;
        });
        byBroker.values().removeIf(List::isEmpty);
    }

    private static int endOfPart(List<GroupMessage> batch) {
        int end = 0;
        for (int entries = 0; end < batch.size() && entries < PART_ENTRIES; end++) {
            entries += batch.get(end).entryCount();
        }
        return end;
    }
}
