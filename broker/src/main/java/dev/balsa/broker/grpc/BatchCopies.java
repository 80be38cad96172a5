package dev.balsa.broker.grpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;

/**
 * Holds the batches of one response in pooled arrays until it is serialized. In protobuf-java 4.36,
 * {@code unsafeWrap} copies a direct buffer into a new array, whose allocation costs more than the copy. Not
 * thread-safe.
 */
final class BatchCopies implements AutoCloseable {
    private static final int ARRAY_BYTES = 256 << 10;
    private static final int MAX_SPARE_ARRAYS = 16;

    /** The arrays that the responses of a service share. Thread-safe. */
    static final class Pool {
        private final BlockingDeque<byte[]> spare = new LinkedBlockingDeque<>(MAX_SPARE_ARRAYS);
    }

    private final Pool pool;
    private final List<byte[]> arrays = new ArrayList<>();
    private int position = ARRAY_BYTES;

    BatchCopies(Pool pool) {
        this.pool = pool;
    }

    /** Returns the remaining bytes of the batch. They are valid until it is released, or until {@link #close}. */
    ByteString of(ByteBuffer batch) {
        if (batch.hasArray()) {
            return UnsafeByteOperations.unsafeWrap(batch);
        }
        ByteString copy = ByteString.EMPTY;
        while (copy.size() < batch.remaining()) {
            if (position == ARRAY_BYTES) {
                byte[] spare = pool.spare.pollLast();
                arrays.add(spare == null ? new byte[ARRAY_BYTES] : spare);
                position = 0;
            }
            int bytes = Math.min(batch.remaining() - copy.size(), ARRAY_BYTES - position);
            batch.get(batch.position() + copy.size(), arrays.getLast(), position, bytes);
            copy = copy.concat(UnsafeByteOperations.unsafeWrap(arrays.getLast(), position, bytes));
            position += bytes;
        }
        return copy;
    }

    @Override
    public void close() {
        arrays.forEach(pool.spare::offerLast);
        arrays.clear();
    }
}
