package dev.balsa.broker.http;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;

/**
 * Notices that an HTTP/1 client has disconnected during its call. Jetty does not read while it handles a request, so
 * this reads in its place. Thread-safe.
 */
final class DisconnectWatch implements Callback {
    private static final int READ_BYTES = 1 << 10;
    private static final int MAX_DROPPED_BYTES = 64 << 10;

    private final AbstractEndPoint socket;
    private final Consumer<Throwable> onDisconnect;
    private boolean isStopped;
    private int droppedBytes;

    /** @param onDisconnect must not block */
    DisconnectWatch(AbstractEndPoint socket, Consumer<Throwable> onDisconnect) {
        this.socket = socket;
        this.onDisconnect = onDisconnect;
    }

    /** Call it once the whole request has been read. Reports at once if the client has left already. */
    void start() {
        succeeded();
    }

    /** Hands the socket back to Jetty. Must precede the end of the response, after which the next request may come. */
    synchronized void stop() {
        if (!isStopped) {
            isStopped = true;
            socket.getFillInterest().onFail(new Stopped());
        }
    }

    /** Such input is a pipelined request, which the client repeats once the connection has closed (RFC 9112, 9.3.2). */
    synchronized boolean hasDroppedInput() {
        return droppedBytes > 0;
    }

    /** The socket is readable. */
    @Override
    public synchronized void succeeded() {
        if (isStopped) {
            return;
        }
        try {
            ByteBuffer input = BufferUtil.allocate(READ_BYTES);
            for (int count = socket.fill(input); count != 0; count = socket.fill(input)) {
                if (count < 0 || droppedBytes > MAX_DROPPED_BYTES) {
                    throw new EOFException("the client has disconnected");
                }
                droppedBytes += count;
                BufferUtil.clear(input);
            }
            socket.tryFillInterested(this);
        } catch (IOException e) {
            failed(e);
        }
    }

    @Override
    public void failed(Throwable cause) {
        if (!(cause instanceof Stopped)) {
            onDisconnect.accept(cause);
        }
    }

    private static final class Stopped extends Exception {
        Stopped() {
            super(null, null, false, false);
        }
    }
}
