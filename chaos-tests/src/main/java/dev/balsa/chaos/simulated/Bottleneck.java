package dev.balsa.chaos.simulated;

import dev.balsa.simulation.engine.EventQueue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;

/**
 * Limits the rate of a link. The connections that have data take turns and get equal shares, as with TCP. A message
 * therefore waits for all earlier ones of its own connection, but not for those of others.
 */
final class Bottleneck {
    private static final int HEADER_BYTES = 60;
    private static final int PACKET_BYTES = 1_500;

    private record Message(long sizeBytes, Runnable arrival) {}

    /** The messages of one connection. The flow control of its streams bounds them. */
    final class Flow {
        private final Queue<Message> messages = new ArrayDeque<>();
        /** The bytes that have passed since the last complete message. */
        private long passedBytes;

        private long waitingBytes;

        /** Runs {@code arrival} once the message has passed; at once if the link has no limit. */
        void send(int payloadBytes, Runnable arrival) {
            if (messages.isEmpty() && limits.isEmpty()) {
                arrival.run();
                return;
            }
            messages.add(new Message(HEADER_BYTES + (long) payloadBytes, arrival));
            waitingBytes += HEADER_BYTES + (long) payloadBytes;
            if (!turns.contains(this)) {
                turns.add(this);
                beginTurn();
            }
        }

        /** Drops the messages of a connection that has closed. */
        void close() {
            messages.clear();
        }

        private void onPassed(long bytes) {
            waitingBytes -= bytes;
            passedBytes += bytes;
            while (!messages.isEmpty() && messages.element().sizeBytes() <= passedBytes) {
                Message message = messages.remove();
                passedBytes -= message.sizeBytes();
                message.arrival().run();
            }
        }
    }

    private final EventQueue queue;
    private final List<Integer> limits = new ArrayList<>();
    private final Queue<Flow> turns = new ArrayDeque<>();
    private boolean isBusy;

    Bottleneck(EventQueue queue) {
        this.queue = queue;
    }

    Flow newFlow() {
        return new Flow();
    }

    /** The lowest of several limits applies. */
    void addLimit(int kilobitsPerSecond) {
        limits.add(kilobitsPerSecond);
    }

    void removeLimit(int kilobitsPerSecond) {
        limits.remove(Integer.valueOf(kilobitsPerSecond));
    }

    void removeLimits() {
        limits.clear();
    }

    private void beginTurn() {
        if (isBusy || turns.isEmpty()) {
            return;
        }
        isBusy = true;
        long bitsPerMs = limits.isEmpty() ? Integer.MAX_VALUE : Collections.min(limits);
        // A turn on a fast link lasts up to a millisecond, which saves an event for each packet.
        long bytes = Math.min(turns.element().waitingBytes, Math.max(PACKET_BYTES, bitsPerMs / Byte.SIZE));
        queue.in(Math.ceilDiv(1_000 * bytes * Byte.SIZE, bitsPerMs), () -> endTurn(bytes));
    }

    private void endTurn(long bytes) {
        turns.element().onPassed(bytes);
        Flow flow = turns.remove();
        if (!flow.messages.isEmpty()) {
            turns.add(flow);
        }
        isBusy = false;
        beginTurn();
    }
}
