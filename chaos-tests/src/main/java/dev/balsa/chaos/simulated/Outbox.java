package dev.balsa.chaos.simulated;

/** Tracks the bytes in flight in one direction of a stream, to apply backpressure. */
final class Outbox {
    private static final long LIMIT_BYTES = 256 << 10;
    private static final long READY_DELAY_US = 150;

    private final SimulatedProcess sender;
    private final Runnable onReady;
    private long inFlightBytes;

    Outbox(SimulatedProcess sender, Runnable onReady) {
        this.sender = sender;
        this.onReady = onReady;
    }

    boolean isReady() {
        return inFlightBytes < LIMIT_BYTES;
    }

    void onSent(int bytes) {
        sender.cpu().charge(CpuCosts.ofNetworkMessage(bytes));
        inFlightBytes += bytes;
    }

    /** Called when the receiver has consumed these bytes. */
    void onConsumed(int bytes) {
        boolean wasReady = isReady();
        inFlightBytes -= bytes;
        if (!wasReady && isReady()) {
            sender.in(READY_DELAY_US, onReady);
        }
    }
}
