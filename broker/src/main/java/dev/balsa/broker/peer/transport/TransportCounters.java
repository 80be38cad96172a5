package dev.balsa.broker.peer.transport;

import java.util.concurrent.atomic.LongAdder;

/** Cumulative counters of the peer transport. Thread-safe. */
public final class TransportCounters {
    final LongAdder framesSent = new LongAdder();
    final LongAdder framesReceived = new LongAdder();
    final LongAdder droppedNotConnected = new LongAdder();
    final LongAdder droppedQueueFull = new LongAdder();
    final LongAdder droppedTooLarge = new LongAdder();
    final LongAdder droppedWrongIncarnation = new LongAdder();
    final LongAdder badFrames = new LongAdder();
    final LongAdder rejectedHandshakes = new LongAdder();
    final LongAdder connectionsLost = new LongAdder();

    /** A point-in-time copy. The drop counters count messages, not frames. */
    public record Snapshot(
            long framesSent,
            long framesReceived,
            long droppedNotConnected,
            long droppedQueueFull,
            long droppedTooLarge,
            long droppedWrongIncarnation,
            long badFrames,
            long rejectedHandshakes,
            long connectionsLost) {}

    public Snapshot snapshot() {
        return new Snapshot(
                framesSent.sum(),
                framesReceived.sum(),
                droppedNotConnected.sum(),
                droppedQueueFull.sum(),
                droppedTooLarge.sum(),
                droppedWrongIncarnation.sum(),
                badFrames.sum(),
                rejectedHandshakes.sum(),
                connectionsLost.sum());
    }
}
