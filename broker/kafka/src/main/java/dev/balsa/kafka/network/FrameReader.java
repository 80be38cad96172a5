package dev.balsa.kafka.network;

import dev.balsa.broker.api.memory.Evictor;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.common.net.TransferProgress;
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

    /** Below what the first bytes of TLS or HTTP amount to. */
    private static final int MAX_FRAME_BYTES = 256 << 20;

    /** A frame that has grown by this much is not stalled. */
    private static final int PROGRESS_BYTES = TransferProgress.STEP_BYTES;

    /**
     * @param memory has {@code bytes} reserved; the receiver must close it
     * @param oversizedBytes 0, or the size of a Produce request that has lost its records to {@link RecordStripper}
     */
    record Frame(ByteBuffer bytes, MemoryAccount memory, int oversizedBytes) {}

    private final Supplier<MemoryAccount> accounts;
    private final Evictor.Eviction eviction;
    private final ConnectionLogin login;
    private final Queue<ByteBuf> received = new ArrayDeque<>();
    private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
    private @Nullable Frame partial;
    private @Nullable RecordStripper stripper;
    private long partialSinceNanos;
    private int bytesSinceProgress;

    /** @param eviction closes the connection, since the protocol cannot end a single request */
    FrameReader(Supplier<MemoryAccount> accounts, Evictor.Eviction eviction, ConnectionLogin login) {
        this.eviction = eviction;
        this.login = login;
        this.accounts = accounts;
    }

    void add(ByteBuf bytes) {
        received.add(bytes);
        bytesSinceProgress += bytes.readableBytes();
        if (bytesSinceProgress >= PROGRESS_BYTES) {
            bytesSinceProgress = 0;
            partialSinceNanos = System.nanoTime();
        }
    }

    /** Whether received bytes have not been moved to a frame yet. */
    boolean hasBacklog() {
        return !received.isEmpty();
    }

    /** Whether the length of the next frame is known, but no memory was free for it. */
    boolean awaitsMemory() {
        return partial == null && !length.hasRemaining();
    }

    /** The time for which an incomplete frame has held its memory without much progress. */
    long stalledNanos(long nowNanos) {
        return partial == null ? 0 : nowNanos - partialSinceNanos;
    }

    /**
     * Returns the next frame, or null if bytes or memory are missing.
     *
     * @param maxBytes the size above which the records of a Produce request are discarded
     * @throws InvalidRequestException if its length is out of range
     */
    @Nullable
    Frame next(int maxBytes) {
        if (partial == null && fill(length)) {
            partial = allocate(length.getInt(0), maxBytes);
            partialSinceNanos = System.nanoTime();
            bytesSinceProgress = 0;
        }
        Frame frame = partial;
        if (frame == null || !(stripper == null ? fill(frame.bytes()) : strip(stripper))) {
            return null;
        }
        partial = null;
        stripper = null;
        length.clear();
        frame.bytes().flip();
        return frame;
    }

    private @Nullable Frame allocate(int sizeBytes, int maxBytes) {
        if (sizeBytes < MIN_FRAME_BYTES || sizeBytes > MAX_FRAME_BYTES) {
            throw new InvalidRequestException(
                    "a request of " + sizeBytes + " bytes is not within " + MIN_FRAME_BYTES + " to " + MAX_FRAME_BYTES
                            + "; check that the client speaks the Kafka protocol, its security.protocol, and its request size");
        }
        if (sizeBytes > SMALL_FRAME_BYTES) {
            login.require();
        }
        MemoryAccount memory = accounts.get();
        // Frames that are large may never complete, and must leave memory for the others.
        memory.setPriority(
                sizeBytes > SMALL_FRAME_BYTES ? MemoryAccount.Priority.LONG_POLL : MemoryAccount.Priority.NORMAL);
        boolean isOversized = sizeBytes > maxBytes;
        int keptBytes = isOversized ? RecordStripper.BUFFER_BYTES : sizeBytes;
        if (!memory.reserve((long) keptBytes + REQUEST_OVERHEAD_BYTES)) {
            return null;
        }
        memory.setPriority(MemoryAccount.Priority.NORMAL);
        memory.onEviction(eviction);
        ByteBuffer bytes = ByteBuffer.allocate(keptBytes);
        stripper = isOversized ? new RecordStripper(bytes, sizeBytes) : null;
        return new Frame(bytes, memory, isOversized ? sizeBytes : 0);
    }

    private boolean strip(RecordStripper target) {
        while (!target.isComplete() && !received.isEmpty()) {
            target.read(received.element());
            if (!received.element().isReadable()) {
                received.remove().release();
            }
        }
        return target.isComplete();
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
