package dev.balsa.broker.peer.transport;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import java.io.EOFException;
import java.lang.System.Logger.Level;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An ordered stream of bytes between two brokers, after any TLS. This is where the simulator replaces the network.
 * Confined to its {@link #thread}.
 */
public abstract class PeerSocket {
    /** Receives the events of a socket, on its thread. */
    interface Listener {
        /** An outbound socket has connected. */
        default void onOpened() {}

        /**
         * Reads from the buffer, which stays the socket's. If bytes remain, the socket keeps them and stops reading
         * until {@link PeerSocket#resume}.
         */
        void onBytes(ByteBuf bytes);

        /** May be called from within {@link PeerSocket#flush}. */
        void onWritable();

        /** The last event. Not called after {@link PeerSocket#close}. */
        void onClosed(Status status);
    }

    private final ArrayDeque<ByteBuf> unread = new ArrayDeque<>();
    private @Nullable Listener listener;
    private boolean isStalled;
    private boolean isClosed;

    /** Thread-safe. */
    protected abstract PeerThread thread();

    protected abstract ByteBufAllocator allocator();

    /** Whether more should be written now. */
    protected abstract boolean isWritable();

    /** Queues the bytes until the next flush, and releases the buffer. Its content may be shared. */
    protected abstract void write(ByteBuf bytes);

    protected abstract void flush();

    /** Moves the socket to another thread and runs the task there, unless the socket fails first. */
    protected abstract void moveTo(PeerThread thread, Runnable task);

    protected abstract void setReading(boolean isReading);

    /** Closes the connection. Called once. */
    protected abstract void disconnect();

    /** The status of a connection that the other side has closed without giving a reason. */
    protected static Status closedByPeer() {
        return Status.UNAVAILABLE
                .withDescription("the peer closed the connection")
                .withCause(new EOFException());
    }

    protected final void opened() {
        if (!isClosed) {
            listener().onOpened();
        }
    }

    /** Passes on the bytes, and releases the buffer once they are read. */
    protected final void received(ByteBuf bytes) {
        if (isClosed) {
            bytes.release();
            return;
        }
        unread.add(bytes);
        if (!isStalled) {
            deliver();
        }
    }

    protected final void becameWritable() {
        if (!isClosed) {
            listener().onWritable();
        }
    }

    /** Closes the socket and tells the listener. */
    protected final void fail(Status status) {
        if (!isClosed) {
            close();
            listener().onClosed(status);
        }
    }

    protected final boolean isClosed() {
        return isClosed;
    }

    /** Sets the listener, which must happen in the task that has opened or accepted the socket. */
    final void listen(Listener next) {
        listener = next;
    }

    /** Offers the bytes again that the listener has left. Must not be called from within {@code onBytes}. */
    final void resume() {
        if (isStalled && !isClosed) {
            deliver();
        }
    }

    final void close() {
        if (!isClosed) {
            isClosed = true;
            unread.forEach(ByteBuf::release);
            unread.clear();
            disconnect();
        }
    }

    private void deliver() {
        while (!unread.isEmpty()) {
            ByteBuf bytes = unread.remove();
            try {
                listener().onBytes(bytes);
                if (bytes.isReadable() && !isClosed) {
                    unread.addFirst(bytes.retain());
                    break;
                }
            } catch (RuntimeException | OutOfMemoryError e) {
                failUnexpectedly(e);
            } finally {
                bytes.release();
            }
        }
        if (!isClosed && isStalled == unread.isEmpty()) {
            isStalled = !isStalled;
            setReading(!isStalled);
        }
    }

    /** Ends a connection whose position in the stream is unknown after a bug or a lack of direct memory. */
    final void failUnexpectedly(Throwable cause) {
        System.getLogger(PeerSocket.class.getName()).log(Level.ERROR, "A Raft connection failed", cause);
        fail(Status.INTERNAL.withDescription(cause.toString()));
    }

    private Listener listener() {
        return Objects.requireNonNull(listener);
    }
}
