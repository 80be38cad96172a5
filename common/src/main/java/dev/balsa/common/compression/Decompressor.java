package dev.balsa.common.compression;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import dev.balsa.common.record.PayloadDecompressor;
import dev.balsa.common.record.PayloadStream;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.GZIPInputStream;
import org.xerial.snappy.SnappyError;

/**
 * Decompresses payloads of any codec with bounded output. Whole and streaming decompression share their decoders, so a
 * consumer reads every payload that a broker has validated. Stateless and thread-safe.
 */
public final class Decompressor implements PayloadDecompressor {
    /** A window size for {@link #stream} at which the usual 64 KiB blocks are decompressed without a copy. */
    public static final int WINDOW_BYTES = 192 << 10;

    private static final int GZIP_INPUT_BYTES = 8 << 10;
    private static final int LIKELY_RATIO = 4;
    private static final int MIN_BUFFER_BYTES = 256;

    @Override
    public ByteBuffer decompress(CompressionType type, ByteBuffer payload, int maxPayloadBytes)
            throws InvalidBatchException {
        return decompress(type, payload, maxPayloadBytes, MIN_BUFFER_BYTES + (long) LIKELY_RATIO * payload.remaining());
    }

    private static ByteBuffer decompress(CompressionType type, ByteBuffer payload, int maxPayloadBytes, long capacity)
            throws InvalidBatchException {
        // One spare byte lets the stream report its end, or that it exceeds the limit.
        long maxCapacity = maxPayloadBytes + 1L;
        byte[] out = new byte[(int) Math.min(maxCapacity, capacity)];
        try (PayloadStream stream = open(type, payload, maxPayloadBytes)) {
            int sizeBytes = 0;
            for (int read = 0; read >= 0; read = stream.read(out, sizeBytes, out.length - sizeBytes)) {
                sizeBytes += read;
                if (sizeBytes == out.length) {
                    out = Arrays.copyOf(out, (int) Math.min(maxCapacity, 2L * sizeBytes));
                }
            }
            return ByteBuffer.wrap(out, 0, sizeBytes);
        }
    }

    /** Returns the decompressed size of a batch's payload in bytes, without keeping it. */
    public int measure(RecordBatch batch) throws InvalidBatchException {
        byte[] window = new byte[WINDOW_BYTES];
        try (PayloadStream stream = open(batch.compressionType(), batch.payload(), RecordBatch.MAX_PAYLOAD_BYTES)) {
            int sizeBytes = 0;
            for (int read = 0; read >= 0; read = stream.read(window, 0, window.length)) {
                sizeBytes += read;
            }
            return sizeBytes;
        }
    }

    /** Decompresses a payload of the {@linkplain #measure measured} size with one allocation. */
    public ByteBuffer decompressMeasured(RecordBatch batch, int sizeBytes) throws InvalidBatchException {
        return decompress(batch.compressionType(), batch.payload(), sizeBytes, Long.MAX_VALUE);
    }

    /**
     * Opens a reader that decompresses as it goes, and which the caller must close. A record of a compressed batch is
     * valid until the next is read.
     *
     * @param window a buffer of any size that the reader uses until it is closed
     */
    public RecordReader stream(RecordBatch batch, byte[] window) throws InvalidBatchException {
        return stream(batch, window, RecordBatch.MAX_PAYLOAD_BYTES);
    }

    /** As {@link #stream(RecordBatch, byte[])}, but the reader fails beyond this many decompressed bytes. */
    public RecordReader stream(RecordBatch batch, byte[] window, int maxPayloadBytes) throws InvalidBatchException {
        return batch.isCompressed()
                ? batch.records(open(batch.compressionType(), batch.payload(), maxPayloadBytes), window)
                : batch.records(this, RecordBatch.MAX_PAYLOAD_BYTES);
    }

    static PayloadStream open(CompressionType type, ByteBuffer payload, int limitBytes) throws InvalidBatchException {
        byte[] compressed = new byte[payload.remaining()];
        payload.get(payload.position(), compressed);
        try {
            InputStream in = switch (type) {
                case NONE -> new ByteArrayInputStream(compressed);
                case GZIP -> new GZIPInputStream(new ByteArrayInputStream(compressed), GZIP_INPUT_BYTES);
                case SNAPPY -> new SnappyStream(compressed, limitBytes);
                case LZ4 -> new Lz4Stream(compressed);
                case ZSTD ->
                    new ZstdInputStreamNoFinalizer(new ByteArrayInputStream(compressed), RecyclingBufferPool.INSTANCE);
            };
            return new Limited(type, in, limitBytes);
        } catch (IOException e) {
            throw corrupt(type, e);
        } catch (LinkageError | SnappyError e) {
            throw unavailable(type, e);
        }
    }

    static IllegalStateException unavailable(CompressionType type, Error cause) {
        return new IllegalStateException(
                "cannot load the native " + type.optionName() + " library; set java.io.tmpdir to a writable"
                        + " directory that is not mounted noexec",
                cause);
    }

    private static InvalidBatchException corrupt(CompressionType type, Exception cause) {
        String detail = cause.getMessage() == null ? "the payload is truncated" : cause.getMessage();
        return new InvalidBatchException(
                Problem.COMPRESSION, "cannot decompress " + type.optionName() + ": " + detail, cause);
    }

    private static final class Limited implements PayloadStream {
        private final CompressionType type;
        private final InputStream in;
        private final int limitBytes;
        private long totalBytes;

        Limited(CompressionType type, InputStream in, int limitBytes) {
            this.type = type;
            this.in = in;
            this.limitBytes = limitBytes;
        }

        @Override
        public int read(byte[] target, int start, int maxBytes) throws InvalidBatchException {
            int read;
            try {
                read = in.read(target, start, maxBytes);
            } catch (SnappyStream.BlockTooLargeException e) {
                throw tooLarge();
            } catch (IOException | RuntimeException e) {
                // Codec libraries throw unchecked exceptions for some corrupt input.
                throw corrupt(type, e);
            }
            totalBytes += Math.max(read, 0);
            if (totalBytes > limitBytes) {
                throw tooLarge();
            }
            return read;
        }

        private InvalidBatchException tooLarge() {
            return new InvalidBatchException(
                    Problem.PAYLOAD_TOO_LARGE,
                    "a " + type.optionName() + " payload decompresses to more than " + limitBytes + " bytes");
        }

        @Override
        public void close() {
            try {
                in.close();
            } catch (IOException e) {
                throw new UncheckedIOException("closing a stream in memory failed", e);
            }
        }
    }
}
