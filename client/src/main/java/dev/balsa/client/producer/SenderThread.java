package dev.balsa.client.producer;

import dev.balsa.client.net.BrokerFailure;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.Inbox;
import dev.balsa.client.net.SocketLoop;
import io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a {@link Sender} until it is closed, doing socket I/O between iterations. */
final class SenderThread {
    private static final Logger LOG = LoggerFactory.getLogger(SenderThread.class);
    private static final long MAX_WAIT_MS = 10_000;

    private final Sender sender;
    private final Inbox inbox;
    private final ClientClock clock;
    private final Runnable onDone;
    private final Thread thread;
    private volatile long closeByMs = Long.MAX_VALUE;

    /** @param onDone releases resources after the sender stops */
    SenderThread(String name, Sender sender, Inbox inbox, SocketLoop sockets, ClientClock clock, Runnable onDone) {
        this.sender = sender;
        this.inbox = inbox;
        this.clock = clock;
        this.onDone = onDone;
        this.thread = sockets.newOwner(name, this::run);
        // An unclosed producer must not keep the JVM alive.
        thread.setDaemon(true);
    }

    void start() {
        thread.start();
    }

    Thread thread() {
        return thread;
    }

    boolean isCurrent() {
        return thread.equals(Thread.currentThread());
    }

    /** Starts a graceful shutdown. Batches still incomplete at the earliest monotonic deadline fail. */
    synchronized void close(long byMs) {
        closeByMs = Math.min(closeByMs, byMs);
        inbox.wake();
    }

    /** Returns false on timeout. */
    boolean join(long timeoutMs) throws InterruptedException {
        thread.join(Math.max(1, timeoutMs));
        return !thread.isAlive();
    }

    private void run() {
        BrokerFailure reason;
        try {
            while (!shouldStop()) {
                long waitMs = sender.runOnce() - clock.nowMs();
                if (!shouldStop()) {
                    await(Math.min(waitMs, MAX_WAIT_MS));
                }
            }
            // Process responses that arrived during the last callback, so that written records are not failed.
            inbox.await(0);
            inbox.drain();
            reason = BrokerFailure.ofClient(
                    Status.Code.CANCELLED, "the producer was closed before the record was written");
        } catch (RuntimeException | Error e) {
            LOG.error("Sender thread failed; this producer is no longer usable", e);
            reason = BrokerFailure.ofClient(Status.Code.INTERNAL, "the producer's sender failed: " + e);
        }
        sender.onFatalError(reason);
        try {
            sender.abort(reason);
        } finally {
            onDone.run();
        }
    }

    private boolean shouldStop() {
        if (closeByMs == Long.MAX_VALUE) {
            return false;
        }
        sender.beginClosing();
        return sender.isDrained() || clock.nowMs() >= closeByMs;
    }

    private void await(long waitMs) {
        long remainingMs = closeByMs == Long.MAX_VALUE ? waitMs : Math.min(waitMs, closeByMs - clock.nowMs());
        inbox.await(remainingMs);
        // A callback may have left the interrupt flag set.
        if (Thread.interrupted()) {
            LOG.debug("Ignoring an interrupt of the sender thread");
        }
    }
}
