package dev.balsa.client.net;

import java.util.concurrent.locks.LockSupport;

/** What the owner of an {@link Inbox} does while it has nothing to do. */
public interface Waiting {
    /** It sleeps. */
    Waiting PARKED = new Waiting() {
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
     * Owner only: waits until {@link #wake}, and may return earlier for no reason.
     *
     * @param timeoutNanos 0 not to wait
     */
    void await(long timeoutNanos);

    /** Any thread: ends the current or the next {@link #await}. */
    void wake(Thread owner);
}
