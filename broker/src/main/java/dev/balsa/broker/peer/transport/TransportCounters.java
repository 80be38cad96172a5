package dev.balsa.broker.peer.transport;

import java.util.concurrent.atomic.LongAdder;

/** Cumulative counters of the peer transport. Thread-safe. */
public final class TransportCounters {
    final LongAdder sentBytes = new LongAdder();
    final LongAdder sharedBytes = new LongAdder();
    final LongAdder relayedBytes = new LongAdder();
    final LongAdder handoffs = new LongAdder();
    final LongAdder droppedNotConnected = new LongAdder();
    final LongAdder droppedQueueFull = new LongAdder();
    final LongAdder droppedTooLarge = new LongAdder();
    final LongAdder droppedWrongIncarnation = new LongAdder();
    final LongAdder badFrames = new LongAdder();
    final LongAdder rejectedHandshakes = new LongAdder();
    final LongAdder connectionsLost = new LongAdder();

    /**
     * A point-in-time copy. The drop counters count messages.
     *
     * @param sharedBytes the sent bytes of entries that were already copied for another peer
     * @param relayedBytes passed on for the detours of other brokers
     * @param handoffs sends on a data connection from a thread other than its own
     */
    public record Snapshot(
            long sentBytes,
            long sharedBytes,
            long relayedBytes,
            long handoffs,
            long droppedNotConnected,
            long droppedQueueFull,
            long droppedTooLarge,
            long droppedWrongIncarnation,
            long badFrames,
            long rejectedHandshakes,
            long connectionsLost) {}

    public Snapshot snapshot() {
        return new Snapshot(
                sentBytes.sum(),
                sharedBytes.sum(),
                relayedBytes.sum(),
                handoffs.sum(),
                droppedNotConnected.sum(),
                droppedQueueFull.sum(),
                droppedTooLarge.sum(),
                droppedWrongIncarnation.sum(),
                badFrames.sum(),
                rejectedHandshakes.sum(),
                connectionsLost.sum());
    }
}
