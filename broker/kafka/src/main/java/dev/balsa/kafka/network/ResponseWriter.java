package dev.balsa.kafka.network;

import dev.balsa.kafka.protocol.BatchRecords;
import dev.balsa.log.entry.FileBatch;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Encodes one response into direct buffers that are small enough for the allocator to pool. Batches that are already
 * in direct memory are not copied, and those in files are left to a {@link FileTransfer}.
 */
final class ResponseWriter implements Writable {
    private static final int CHUNK_BYTES = 256 << 10;
    private static final int MAX_PRIMITIVE_BYTES = 10;
    /** Copying a smaller batch is cheaper than a buffer of its own. */
    private static final int MIN_WRAPPED_BYTES = 4 << 10;

    private final ByteBufAllocator allocator;
    private final List<ByteBuf> chunks = new ArrayList<>();
    private final ByteBuffer varint = ByteBuffer.allocate(MAX_PRIMITIVE_BYTES);
    private final ObjectSerializationCache cache = new ObjectSerializationCache();
    private final MessageSizeAccumulator size = new MessageSizeAccumulator();
    private final ResponseHeaderData header;
    private final short headerVersion;
    private final ApiMessage body;
    private final short version;
    private final List<Runnable> releases = new ArrayList<>();
    private final List<FileTransfer.Part> fileParts = new ArrayList<>();
    private int unwrittenBytes;
    /** Holds the bytes that follow the chunks. */
    private ByteBuf open = Unpooled.EMPTY_BUFFER;

    ResponseWriter(ByteBufAllocator allocator, int correlationId, ApiMessage body, short version) {
        this.allocator = allocator;
        this.header = new ResponseHeaderData().setCorrelationId(correlationId);
        this.headerVersion = ApiKeys.forId(body.apiKey()).responseHeaderVersion(version);
        this.body = body;
        this.version = version;
        header.addSize(size, cache, headerVersion);
        body.addSize(size, cache, version);
    }

    int sizeExcludingRecords() {
        return size.sizeExcludingZeroCopy();
    }

    /** Returns the frame, whose buffers the caller must write or release. */
    List<ByteBuf> encode() {
        unwrittenBytes = Integer.BYTES + size.totalSize();
        try {
            writeInt(size.totalSize());
            header.write(this, cache, headerVersion);
            body.write(this, cache, version);
            endChunk();
            return chunks;
        } catch (RuntimeException | OutOfMemoryError e) {
            chunks.forEach(ByteBuf::release);
            throw e;
        } finally {
            open.release();
        }
    }

    /** The actions that recycle the batches of the frame, once it has been written or discarded. */
    List<Runnable> releases() {
        return releases;
    }

    /** The batches that belong between the buffers of the frame. */
    List<FileTransfer.Part> fileParts() {
        return fileParts;
    }

    private void endChunk() {
        if (open.isReadable()) {
            add(open.readRetainedSlice(open.readableBytes()));
        }
    }

    private void add(ByteBuf chunk) {
        unwrittenBytes -= chunk.readableBytes();
        chunks.add(chunk);
    }

    /** Returns a chunk with room for so many bytes. */
    private ByteBuf room(int bytes) {
        if (open.writableBytes() < bytes) {
            endChunk();
            ByteBuf next = allocator.directBuffer(Math.clamp(unwrittenBytes, MAX_PRIMITIVE_BYTES, CHUNK_BYTES));
            open.release();
            open = next;
        }
        return open;
    }

    @Override
    public void writeRecords(BaseRecords records) {
        if (records instanceof BatchRecords fetched) {
            boolean isReferenced = false;
            for (FileBatch batch : fetched.inFiles()) {
                if (batch.copy().state() == Future.State.SUCCESS) {
                    writeByteBuffer(batch.copy().resultNow());
                } else {
                    endChunk();
                    unwrittenBytes -= batch.sizeBytes();
                    fileParts.add(new FileTransfer.Part(chunks.size(), batch));
                    isReferenced = true;
                }
            }
            for (ByteBuffer batch : fetched.batches()) {
                if (batch.isDirect() && batch.remaining() >= MIN_WRAPPED_BYTES) {
                    endChunk();
                    add(Unpooled.wrappedBuffer(batch));
                    isReferenced = true;
                } else {
                    writeByteBuffer(batch);
                }
            }
            if (isReferenced) {
                releases.add(fetched.release());
            } else {
                fetched.release().run();
            }
        } else {
            Writable.super.writeRecords(records);
        }
    }

    @Override
    public void writeByteBuffer(ByteBuffer buffer) {
        ByteBuffer rest = buffer.duplicate();
        while (rest.hasRemaining()) {
            ByteBuf chunk = room(1);
            chunk.writeBytes(rest.limit(rest.position() + Math.min(rest.remaining(), chunk.writableBytes())));
            rest.limit(buffer.limit());
        }
    }

    @Override
    public void writeByteArray(byte[] array) {
        writeByteBuffer(ByteBuffer.wrap(array));
    }

    @Override
    public void writeByte(byte value) {
        room(Byte.BYTES).writeByte(value);
    }

    @Override
    public void writeShort(short value) {
        room(Short.BYTES).writeShort(value);
    }

    @Override
    public void writeInt(int value) {
        room(Integer.BYTES).writeInt(value);
    }

    @Override
    public void writeLong(long value) {
        room(Long.BYTES).writeLong(value);
    }

    @Override
    public void writeDouble(double value) {
        room(Double.BYTES).writeDouble(value);
    }

    @Override
    public void writeUnsignedVarint(int value) {
        ByteUtils.writeUnsignedVarint(value, varint.clear());
        writeVarintBytes();
    }

    @Override
    public void writeVarint(int value) {
        ByteUtils.writeVarint(value, varint.clear());
        writeVarintBytes();
    }

    @Override
    public void writeVarlong(long value) {
        ByteUtils.writeVarlong(value, varint.clear());
        writeVarintBytes();
    }

    private void writeVarintBytes() {
        room(varint.position()).writeBytes(varint.array(), 0, varint.position());
    }
}
