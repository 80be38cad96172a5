package dev.balsa.client.net;

import java.util.concurrent.TimeUnit;

/** The client's time source. */
public interface ClientClock {
    /** Monotonic milliseconds, for deadlines. */
    long nowMs();

    /** Epoch milliseconds, for record timestamps. */
    long wallMs();

    /** The system clock. */
    ClientClock SYSTEM = new ClientClock() {
        private final long startNanos = System.nanoTime();

        @Override
        public long nowMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        }

        @Override
        public long wallMs() {
            return System.currentTimeMillis();
        }
    };
}
