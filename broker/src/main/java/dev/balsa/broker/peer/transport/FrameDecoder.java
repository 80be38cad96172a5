package dev.balsa.broker.peer.transport;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Turns the bytes of one connection into frames, however they are split. It keeps no buffer of the socket. Memory is
 * allocated only for bytes that have arrived, or for an entry whose header has passed its checksum. Not thread-safe.
 */
final class FrameDecoder {
    private static final int GROWTH_FACTOR = 4;
    private static final byte[] EMPTY = {};

    private final ReplicaId self;
    private final int messageMaxBytes;
    private final Semaphore largeEntries;
    private @Nullable ReplicaId peer;
    private int prefaceBytesLeft;

    private long header;
    private int headerBytes;

    // The current frame, once its header is complete.
    private @Nullable FrameType type;
    private int flags;
    private int length;

    /** The start of a body that spans several reads. */
    private byte[] gathered = EMPTY;

    private int gatheredBytes;
    private @Nullable EntryAssembler append;
    private int dropped;

    /** @param hasPreface whether the other side has opened the connection */
    FrameDecoder(ReplicaId self, int messageMaxBytes, Semaphore largeEntries, boolean hasPreface) {
        this.self = self;
        this.messageMaxBytes = messageMaxBytes;
        this.largeEntries = largeEntries;
        this.prefaceBytesLeft = hasPreface ? Integer.BYTES : 0;
    }

    /** Ends the handshake, and so admits the other types of frames. */
    void establish(ReplicaId sender) {
        peer = sender;
    }

    /**
     * Reads up to the end of the next frame, and not beyond.
     *
     * @return null if it has read all bytes without completing one
     * @throws MalformedFrameException after which the decoder must be closed
     */
    @Nullable
    Frame next(ByteBuf in) throws MalformedFrameException {
        while (in.isReadable()) {
            FrameType current = type == null ? readHeader(in) : type;
            if (current == null) {
                return null;
            }
            type = current;
            EntryAssembler assembler = append;
            if (assembler == null) {
                ByteBuf body = gather(in);
                if (body == null) {
                    return null;
                }
                type = null;
                Frame frame = parse(current, body);
                if (frame != null) {
                    return frame;
                }
            } else if (assembler.read(in, length)) {
                type = null;
                GroupMessage request = assembler.isComplete() ? finish(assembler) : null;
                if (request != null) {
                    return new Frame.Message(request);
                }
            }
        }
        return null;
    }

    /** Whether it holds memory for a frame or a request whose rest has not arrived. */
    boolean isIncomplete() {
        return append != null || gatheredBytes > 0;
    }

    /** Returns the requests since the last call that were dropped, because too many large entries were arriving. */
    int pollDropped() {
        int count = dropped;
        dropped = 0;
        return count;
    }

    /** Releases the permits of an incomplete request. */
    void close() {
        if (append != null) {
            append.close();
            append = null;
        }
    }

    private @Nullable GroupMessage finish(EntryAssembler assembler) {
        append = null;
        GroupMessage request = assembler.finish();
        dropped += request == null ? 1 : 0;
        return request;
    }

    private @Nullable FrameType readHeader(ByteBuf in) throws MalformedFrameException {
        while (prefaceBytesLeft > 0 && in.isReadable()) {
            prefaceBytesLeft--;
            if (in.readByte() != (byte) (FrameCodec.PREFACE >> (Byte.SIZE * prefaceBytesLeft))) {
                throw new MalformedFrameException("the connection does not start with the preface");
            }
        }
        for (; headerBytes < FrameType.HEADER_BYTES; headerBytes++) {
            if (!in.isReadable()) {
                return null;
            }
            header = (header << Byte.SIZE) | in.readUnsignedByte();
        }
        headerBytes = 0;
        length = (int) (header >> Byte.SIZE);
        int typeByte = (int) (header & 0xff);
        flags = typeByte & ~FrameType.CODE_MASK;
        FrameType found = FrameType.ofCode(typeByte & FrameType.CODE_MASK);
        if (found == null || (flags != 0 && !found.isMessage())) {
            throw new MalformedFrameException("frame type " + typeByte + " is unknown");
        }
        if (!found.isAllowed(peer != null) || (found == FrameType.ENTRY) != (append != null)) {
            throw new MalformedFrameException("a frame of type " + found + " is out of place");
        }
        if (length < 0 || length > (found.mayBeLarge() ? messageMaxBytes : FrameType.MAX_SMALL_BYTES)) {
            throw new MalformedFrameException("a frame of type " + found + " cannot have " + length + " bytes");
        }
        return found;
    }

    private @Nullable ByteBuf gather(ByteBuf in) {
        if (gatheredBytes == 0 && in.readableBytes() >= length) {
            return in.readSlice(length);
        }
        int end = gatheredBytes + Math.min(in.readableBytes(), length - gatheredBytes);
        if (end > gathered.length) {
            gathered = Arrays.copyOf(gathered, (int) Math.min(length, (long) GROWTH_FACTOR * end));
        }
        in.readBytes(gathered, gatheredBytes, end - gatheredBytes);
        gatheredBytes = end;
        if (end < length) {
            return null;
        }
        ByteBuf body = Unpooled.wrappedBuffer(gathered);
        gathered = EMPTY;
        gatheredBytes = 0;
        return body;
    }

    /** Returns null for an AppendEntries whose entries follow. */
    private @Nullable Frame parse(FrameType current, ByteBuf body) throws MalformedFrameException {
        Frame frame;
        try {
            frame = current.isMessage()
                    ? parseMessage(current, body)
                    : FrameCodec.read(current, body, peer == null ? Leadership.UNKNOWN : peer.brokerId());
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            throw new MalformedFrameException("a frame of type " + current + " is truncated or invalid", e);
        }
        if (body.isReadable()) {
            throw new MalformedFrameException("a frame of type " + current + " is too long");
        }
        return frame;
    }

    private @Nullable Frame parseMessage(FrameType current, ByteBuf body) throws MalformedFrameException {
        GroupMessage message = MessageCodec.read(current, flags, body, Objects.requireNonNull(peer), self);
        int entries = current == FrameType.APPEND_ENTRIES ? body.readInt() : 0;
        if (entries == 0) {
            return new Frame.Message(message);
        }
        append = new EntryAssembler(message, entries, messageMaxBytes, largeEntries);
        return null;
    }
}
