package dev.balsa.common.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.RecvByteBufAllocator;
import java.util.Random;
import org.junit.jupiter.api.Test;

class FrameAlignedAllocatorTest {
    private static final int PREFACE_BYTES = 24;
    private static final int HEADER_BYTES = 9;
    private static final int STREAM_BYTES = 16 << 20;
    private static final long SEED = 7;

    private final Random random = new Random(SEED);
    private final ByteBuf stream = Unpooled.buffer(STREAM_BYTES);

    /** Netty copies each read that follows a partial frame: without alignment, nearly all data on a busy connection. */
    @Test
    void readsLittleAfterPartialFrame() {
        fill(0, 16 << 10);
        long copied = copied(FrameAlignedAllocator.fromServers(16).newHandle(), Integer.MAX_VALUE);
        assertTrue(copied < STREAM_BYTES / 20, () -> copied + " of " + STREAM_BYTES + " bytes, seed " + SEED);
    }

    @Test
    void copiesLittleWithRandomArrivalAndFrameSizes() {
        fill(PREFACE_BYTES, 1 + random.nextInt(16 << 10));
        long copied = copied(FrameAlignedAllocator.fromClients(16).newHandle(), 300_000);
        assertTrue(copied < STREAM_BYTES / 4, () -> copied + " of " + STREAM_BYTES + " bytes, seed " + SEED);
    }

    @Test
    void readSizeAdaptsToTraffic() {
        fill(0, 16 << 10);
        RecvByteBufAllocator.ExtendedHandle busy =
                FrameAlignedAllocator.fromServers(4).newHandle();
        copied(busy, Integer.MAX_VALUE);
        assertEquals(4 * ((16 << 10) + HEADER_BYTES), busy.guess());
        stream.readerIndex(0);
        for (int i = 0; i < 20; i++) {
            read(busy, 1_000);
        }
        assertTrue(busy.guess() <= 16 << 10, () -> "still " + busy.guess());
    }

    /** Fills the stream with complete frames. */
    private void fill(int prefaceBytes, int maxPayloadBytes) {
        stream.writeZero(prefaceBytes);
        while (stream.writableBytes() >= HEADER_BYTES + maxPayloadBytes) {
            int payload = random.nextInt(10) == 0 ? random.nextInt(maxPayloadBytes) : maxPayloadBytes;
            stream.writeMedium(payload).writeZero(HEADER_BYTES - 3 + payload);
        }
    }

    /** Returns the bytes that Netty would copy if at most {@code maxArriving} bytes arrive between reads. */
    private long copied(RecvByteBufAllocator.ExtendedHandle handle, int maxArriving) {
        FrameBoundaries frames = new FrameBoundaries(stream.getUnsignedMedium(0) == 0);
        long copied = 0;
        while (stream.isReadable()) {
            int from = stream.readerIndex();
            boolean isWithin = frames.missingBytes() > 0;
            int bytes = read(handle, maxArriving == Integer.MAX_VALUE ? maxArriving : 1 + random.nextInt(maxArriving));
            copied += isWithin ? bytes : 0;
            frames.advance(stream, from, from + bytes);
        }
        return copied;
    }

    private int read(RecvByteBufAllocator.ExtendedHandle handle, int arrived) {
        ByteBuf buffer = handle.allocate(UnpooledByteBufAllocator.DEFAULT);
        handle.attemptedBytesRead(buffer.writableBytes());
        int bytes = Math.min(Math.min(buffer.writableBytes(), arrived), stream.readableBytes());
        stream.readBytes(buffer, bytes);
        handle.lastBytesRead(bytes);
        buffer.release();
        return bytes;
    }
}
