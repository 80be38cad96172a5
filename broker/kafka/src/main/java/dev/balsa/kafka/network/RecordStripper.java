package dev.balsa.kafka.network;

import dev.balsa.kafka.protocol.BoundedReader;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Receives a Produce request that is too large for this broker's memory, and keeps all of it but the records. That is
 * enough for an error response; after a mere disconnect, the producer would repeat the request until it times out.
 */
final class RecordStripper {
    static final int BUFFER_BYTES = 128 << 10;

    private final ByteBuffer kept;
    private int unreadBytes;
    private int bytesToSkip;
    /** The position in {@link #kept} at which records were last removed. */
    private int strippedPosition;

    /** @param kept an array of {@link #BUFFER_BYTES}, which receives the request */
    RecordStripper(ByteBuffer kept, int requestBytes) {
        this.kept = kept;
        this.unreadBytes = requestBytes;
    }

    boolean isComplete() {
        return unreadBytes == 0;
    }

    /**
     * Consumes some bytes of the request.
     *
     * @throws InvalidRequestException if it is not a Produce request that consists mostly of records
     */
    void read(ByteBuf source) {
        int bytes = Math.min(
                Math.min(source.readableBytes(), unreadBytes), bytesToSkip > 0 ? bytesToSkip : kept.remaining());
        unreadBytes -= bytes;
        if (bytesToSkip > 0) {
            bytesToSkip -= bytes;
            source.skipBytes(bytes);
            return;
        }
        source.readBytes(kept.array(), kept.arrayOffset() + kept.position(), bytes);
        kept.position(kept.position() + bytes);
        if (isComplete() || !kept.hasRemaining()) {
            strip();
        }
    }

    /** The decoder cannot resume, so it starts over, and stops where the received bytes end. */
    private void strip() {
        ByteBuffer input = kept.duplicate().flip();
        RuntimeException stop = null;
        try {
            short version = input.getShort(Short.BYTES);
            var reader = new BoundedReader(input, length -> remove(input, length));
            if (new RequestHeaderData(reader, ApiKeys.PRODUCE.requestHeaderVersion(version)).requestApiKey()
                    == ApiKeys.PRODUCE.id) {
                new ProduceRequestData().read(reader, version);
            }
        } catch (RuntimeException e) {
            stop = e;
        }
        kept.position(input.limit());
        if (kept.position() > BUFFER_BYTES / 2) {
            throw new InvalidRequestException("a request is too large for this broker's heap; send smaller ones", stop);
        }
    }

    private void remove(ByteBuffer input, int recordBytes) {
        if (input.position() > strippedPosition) {
            strippedPosition = input.position();
            int received = Math.min(recordBytes, input.remaining());
            input.put(strippedPosition, input, strippedPosition + received, input.remaining() - received);
            input.limit(input.limit() - received);
            bytesToSkip = recordBytes - received;
        }
    }
}
