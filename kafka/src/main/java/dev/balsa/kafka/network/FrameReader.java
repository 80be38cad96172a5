package dev.balsa.kafka.network;

import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.kafka.security.ConnectionLogin;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.jspecify.annotations.Nullable;

/** Splits a connection's bytes into frames. It reserves memory for a frame before it allocates any. Event loop only. */
final class FrameReader {
    private static final int MIN_FRAME_BYTES = 1;
    private static final int SMALL_FRAME_BYTES = 64 << 10;
    private static final int REQUEST_OVERHEAD_BYTES = 1 << 10;

    /** @param memory has {@code bytes} reserved; the receiver must close it */
    record Frame(ByteBuffer bytes, MemoryAccount memory) {}

    private final Supplier<MemoryAccount> accounts;
    private final ConnectionLogin login;
    private final Queue<ByteBuf> received = new ArrayDeque<>();
    private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
    private @Nullable Frame partial;
    private long partialSinceNanos;

    FrameReader(Supplier<MemoryAccount> accounts, ConnectionLogin login) {
        this.login = login;
        this.accounts = accounts;
    }

    void add(ByteBuf bytes) {
        received.add(bytes);
    }

    /** Whether received bytes have not been moved to a frame yet. */
    boolean hasBacklog() {
        return !received.isEmpty();
    }

    /** Whether the length of the next frame is known, but no memory was free for it. */
    boolean awaitsMemory() {
        return partial == null && !length.hasRemaining();
    }

    /** The time for which an incomplete frame has held its memory. */
    long stalledNanos(long nowNanos) {
        return partial == null ? 0 : nowNanos - partialSinceNanos;
    }

    /**
     * Returns the next frame, or null if bytes or memory are missing.
     *
     * @throws InvalidRequestException if its length is out of range
     */
    @Nullable
    Frame next(int maxBytes) {
        if (partial == null && fill(length)) {
            partial = allocate(length.getInt(0), maxBytes);
            partialSinceNanos = System.nanoTime();
        }
        Frame frame = partial;
        if (frame == null || !fill(frame.bytes())) {
            return null;
        }
        partial = null;
        length.clear();
        frame.bytes().flip();
        return frame;
    }

    private @Nullable Frame allocate(int sizeBytes, int maxBytes) {
        if (sizeBytes < MIN_FRAME_BYTES || sizeBytes > maxBytes) {
            throw new InvalidRequestException(
                    "a request of " + sizeBytes + " bytes is not within " + MIN_FRAME_BYTES + " to " + maxBytes
                            + "; check that the client speaks the Kafka protocol, its security.protocol, and its request size");
        }
        if (sizeBytes > SMALL_FRAME_BYTES) {
            login.require();
        }
        MemoryAccount memory = accounts.get();
        // Frames that are large or unauthenticated may never complete, and must leave memory for the others.
        memory.setPriority(
                sizeBytes > SMALL_FRAME_BYTES || login.isPending()
                        ? MemoryAccount.Priority.LONG_POLL
                        : MemoryAccount.Priority.NORMAL);
        if (!memory.reserve((long) sizeBytes + REQUEST_OVERHEAD_BYTES)) {
            return null;
        }
        memory.setPriority(MemoryAccount.Priority.NORMAL);
        return new Frame(ByteBuffer.allocate(sizeBytes), memory);
    }

    private boolean fill(ByteBuffer target) {
        while (target.hasRemaining() && !received.isEmpty()) {
            ByteBuf source = received.element();
            int bytes = Math.min(source.readableBytes(), target.remaining());
            source.readBytes(target.array(), target.arrayOffset() + target.position(), bytes);
            target.position(target.position() + bytes);
            if (!source.isReadable()) {
                received.remove().release();
            }
        }
        return !target.hasRemaining();
    }

    /** Discards all input. */
    void clear() {
        received.forEach(ByteBuf::release);
        received.clear();
        length.clear();
        if (partial != null) {
            partial.memory().close();
            partial = null;
        }
    }
}
