package dev.balsa.client.producer;

import dev.balsa.client.ClientTimeoutException;
import dev.balsa.client.net.BrokerFailure;
import org.jspecify.annotations.Nullable;

/** {@code buffer.memory} stayed full for {@code max.block.ms}: records are produced faster than brokers accept them. */
public final class BufferExhaustedException extends ClientTimeoutException {
    private static final long serialVersionUID = 1L;

    /** For a send inside a callback. */
    BufferExhaustedException(long sizeBytes, long bufferBytes) {
        super(
                "BUFFER_EXHAUSTED",
                "cannot allocate " + sizeBytes + " bytes in buffer.memory=" + bufferBytes
                        + ", and a callback cannot wait for memory; send the record from another thread",
                true);
    }

    /** @param failure the last error of a buffered batch, or null */
    BufferExhaustedException(long sizeBytes, long bufferBytes, long waitedMs, @Nullable BrokerFailure failure) {
        super(
                "BUFFER_EXHAUSTED",
                "cannot allocate " + sizeBytes + " bytes in buffer.memory=" + bufferBytes + " within max.block.ms="
                        + waitedMs + "; "
                        + (failure == null
                                ? "brokers are slower than this producer, or not reachable"
                                : "last failure: " + failure.reasonName() + ", " + failure.message()),
                true);
    }
}
