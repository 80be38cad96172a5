package dev.balsa.raft.runtime;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Batches an event loop's messages by destination broker, so that they share a frame.
 *
 * <p>A loop that is short of CPU time may need longer than an election timeout to send one iteration's entries. Many
 * entries are therefore sent in parts. After a slow part the others wait for the next iteration, so that pings and
 * their responses go out in between.
 */
final class Outbox {
    /** A part ends with the message that reaches this many entries. */
    static final int PART_ENTRIES = 32;

    /** The same after a slow part. Other event loops may be waiting for the same CPU. */
    static final int SMALL_PART_ENTRIES = 8;

    private final MonotonicClock clock;
    private final Map<Integer, List<GroupMessage>> byBroker = new HashMap<>();
    private int partEntries = PART_ENTRIES;
    private boolean defersEntries;

    Outbox(MonotonicClock clock) {
        this.clock = clock;
    }

    void add(GroupMessage message) {
        byBroker.computeIfAbsent(message.to().brokerId(), _ -> new ArrayList<>())
                .add(message);
    }

    boolean isEmpty() {
        return byBroker.isEmpty();
    }

    void onIteration() {
        defersEntries = false;
    }

    /** Sends all control messages, and the data that this iteration has time for. The transport owns the lists. */
    void send(PeerTransport transport) {
        if (byBroker.isEmpty()) {
            return;
        }
        if (defersEntries) {
            sendPart(transport, 0);
            return;
        }
        if (hasSeveralParts()) {
            long startNanos = clock.nanos();
            sendPart(transport, partEntries);
            defersEntries = clock.nanos() - startNanos > GroupLoop.MAX_ITERATION_NANOS;
            partEntries = defersEntries ? SMALL_PART_ENTRIES : PART_ENTRIES;
        }
        if (!defersEntries) {
            byBroker.forEach(transport::send);
            byBroker.clear();
        }
    }

    private boolean hasSeveralParts() {
        for (List<GroupMessage> batch : byBroker.values()) {
            if (endOfPart(batch, partEntries) < batch.size()) {
                return true;
            }
        }
        return false;
    }

    /** Sends each broker its control messages and the first part of its data. Both keep their order. */
    private void sendPart(PeerTransport transport, int entries) {
        byBroker.replaceAll((broker, batch) -> {
            int end = endOfPart(batch, entries);
            List<GroupMessage> part = new ArrayList<>(batch.subList(0, end));
            List<GroupMessage> rest = new ArrayList<>();
            batch.subList(end, batch.size()).forEach(each -> (each.message().isData() ? rest : part).add(each));
            if (!part.isEmpty()) {
                transport.send(broker, part);
            }
            return rest;
        });
        byBroker.values().removeIf(List::isEmpty);
    }

    private static int endOfPart(List<GroupMessage> batch, int maxEntries) {
        int end = 0;
        for (int entries = 0; end < batch.size() && entries < maxEntries; end++) {
            entries += batch.get(end).entryCount();
        }
        return end;
    }
}
