package dev.balsa.client.net;

import java.util.concurrent.locks.LockSupport;

/** The strategy by which the owner of an {@link Inbox} blocks while idle. */
public interface WaitStrategy {
    /** Parks the thread. */
    WaitStrategy PARKED = new WaitStrategy() {
        @Override
        public void await(long timeoutNanos) {
            LockSupport.parkNanos(timeoutNanos);
        }

        @Override
        public void wake(Thread owner) {
            LockSupport.unpark(owner);
        }
    };

    /**
     * Blocks until {@link #wake} or the timeout; may return spuriously. Owner thread only.
     *
     * @param timeoutNanos 0 to return immediately
     */
    void await(long timeoutNanos);

    /** Unblocks the current or next {@link #await}. Thread-safe. */
    void wake(Thread owner);
}
