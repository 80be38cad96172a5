package dev.balsa.broker.queue.api;

import java.util.concurrent.TimeUnit;

/**
 * Interrupts a long series of last deliveries to one member, so that its other brokers can deliver their records. The
 * lock of {@link LastDeliveries} guards it.
 */
final class ReservationSchedule {
    private static final long MAX_RESERVED_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Longer than a paused fetch takes to check again. */
    private static final long BREAK_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private long reservedNanos;
    private long lastEndNanos;

    boolean mayReserve(long nowNanos) {
        if (reservedNanos >= MAX_RESERVED_NANOS && nowNanos - lastEndNanos >= BREAK_NANOS) {
            reservedNanos = 0;
        }
        return reservedNanos < MAX_RESERVED_NANOS;
    }

    void onReservationEnded(long startNanos, long nowNanos) {
        reservedNanos += nowNanos - startNanos;
        lastEndNanos = nowNanos;
    }
}
