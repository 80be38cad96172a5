package dev.balsa.broker.api.memory;

import dev.balsa.broker.limit.HeapAccount;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.limit.Rejections;
import java.util.function.IntSupplier;

/**
 * Limits the client connections of the gRPC and Kafka listeners together. A few gRPC connections are always admitted,
 * so that Kafka clients that leak connections cannot lock out the operator. Thread-safe.
 */
public final class ConnectionBudget {
    private static final int GUARANTEED_GRPC = 16;
    /** Of an idle gRPC or Kafka connection. HTTP has its own row in the heap budget. */
    private static final int HEAP_BYTES = 10 << 10;

    public enum Protocol {
        GRPC,
        KAFKA
    }

    private final IntSupplier max;
    private final HeapAccount heap;
    private final SocketMemory sockets;
    private final Rejections rejections = new Rejections();
    private int open;
    private int openGrpc;

    public ConnectionBudget(IntSupplier max, HeapAccount heap, SocketMemory sockets) {
        this.sockets = sockets;
        this.heap = heap;
        this.max = max;
    }

    /** Returns whether the connection is admitted. The caller must then {@link #release} it when it closes. */
    public synchronized boolean tryAcquire(Protocol protocol) {
        int limit = max();
        boolean isFull = open >= limit || heap.freeBytes() < HEAP_BYTES;
        if (isFull && (protocol != Protocol.GRPC || openGrpc >= Math.min(limit, GUARANTEED_GRPC))) {
            rejections.count(Limit.CONNECTIONS);
            return false;
        }
        add(protocol, 1);
        return true;
    }

    public synchronized void release(Protocol protocol) {
        add(protocol, -1);
    }

    private void add(Protocol protocol, int count) {
        open += count;
        heap.add((long) count * HEAP_BYTES);
        openGrpc += protocol == Protocol.GRPC ? count : 0;
    }

    public int max() {
        return Math.min(max.getAsInt(), sockets.maxConnections());
    }

    public SocketMemory sockets() {
        return sockets;
    }

    public synchronized LimitUsage usage() {
        return rejections.usage(
                Limit.CONNECTIONS, open, Math.min(max(), open + Math.max(0, heap.freeBytes()) / HEAP_BYTES));
    }
}
