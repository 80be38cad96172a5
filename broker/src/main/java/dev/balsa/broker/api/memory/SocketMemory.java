package dev.balsa.broker.api.memory;

/**
 * Limits the memory outside the heap that the connections of gRPC and Kafka clients hold.
 *
 * @param inboundBytes the gRPC messages that are not parsed yet; up to twice as much, and one message, can be in memory
 * @param maxMessageBytes the largest gRPC message
 * @param maxConnections the connections whose buffers fit
 * @param bufferBytes the size of each socket buffer; 0 leaves the buffers to the kernel
 */
public record SocketMemory(int inboundBytes, int maxMessageBytes, int maxConnections, int bufferBytes) {
    public static final SocketMemory DEFAULT = new SocketMemory(64 << 20, 64 << 20, Integer.MAX_VALUE, 0);

    /** One read from a socket with fixed buffers. A connection that waits for memory keeps its last one. */
    public static final int SMALL_READ_BYTES = 16 << 10;

    private static final int MESSAGE_DIVISOR = 4;
    private static final long SMALL_DIRECT_BYTES = 128L << 20;
    /** The kernel would let each buffer grow to several MiB, which count toward the limit of a container. */
    private static final int SMALL_BUFFER_BYTES = 64 << 10;

    public static SocketMemory forDirectMemory(long directBytes) {
        int messageBytes = (int) Math.min(DEFAULT.maxMessageBytes, directBytes / MESSAGE_DIVISOR);
        return directBytes < SMALL_DIRECT_BYTES
                ? new SocketMemory(
                        messageBytes / 2,
                        messageBytes,
                        (int) (directBytes / 2 / SMALL_BUFFER_BYTES),
                        SMALL_BUFFER_BYTES)
                : new SocketMemory(messageBytes, messageBytes, DEFAULT.maxConnections, DEFAULT.bufferBytes);
    }
}
