package dev.balsa.broker.objectstore;

import dev.balsa.log.io.ObjectStore;
import dev.balsa.proto.internal.v1.StoredObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Reads an object in ranges, and checks its size and checksum before it returns the last one. Not thread-safe. */
final class ObjectStream extends InputStream {
    private static final int PART_BYTES = 4 << 20;

    private final ObjectStore store;
    private final StoredObject object;
    private final CRC32C checksum = new CRC32C();
    private ByteBuffer part = ByteBuffer.allocate(0);
    private long position;
    private boolean isLastPart;

    ObjectStream(ObjectStore store, StoredObject object) {
        this.store = store;
        this.object = object;
    }

    @Override
    public int read() throws IOException {
        return fill() ? Byte.toUnsignedInt(part.get()) : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length > 0 && !fill()) {
            return -1;
        }
        int count = Math.min(length, part.remaining());
        part.get(target, offset, count);
        return count;
    }

    private boolean fill() throws IOException {
        if (!part.hasRemaining() && !isLastPart) {
            int length = (int) Math.min(PART_BYTES, object.getSizeBytes() - position);
            boolean isLast = position + length == object.getSizeBytes();
            // The extra byte detects an object that is too long.
            byte[] bytes = StoredObjects.get(store, object.getKey(), position, isLast ? length + 1 : length);
            checksum.update(bytes);
            if (bytes.length != length || (isLast && (int) checksum.getValue() != object.getChecksum())) {
                throw StoredObjects.corrupt(object.getKey());
            }
            position += length;
            isLastPart = isLast;
            part = ByteBuffer.wrap(bytes);
        }
        return part.hasRemaining();
    }
}
