package dev.balsa.common.compression;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.InvalidBatchException.Problem;
import dev.balsa.common.record.PayloadDecompressor;
import dev.balsa.common.record.RecordBatch;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.GZIPInputStream;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.xxhash.XXHashFactory;

/** Decompresses payloads of any codec with bounded output. Stateless and thread-safe. */
public final class Decompressor implements PayloadDecompressor {
    /** Maximum expansion ratio for output larger than {@link #MIN_LIMIT_BYTES}. */
    private static final int MAX_RATIO = 1024;

    /** Output of this size is always allowed, since an uncompressed batch may be as large. */
    private static final int MIN_LIMIT_BYTES = 8 << 20;

    private static final int INITIAL_BUFFER_BYTES = 64 << 10;

    /** Returns the output limit for a payload, so that a tiny decompression bomb cannot allocate 64 MiB. */
    public static int maxPayloadBytes(int compressedBytes) {
        long proportional = Math.max(MIN_LIMIT_BYTES, (long) compressedBytes * MAX_RATIO);
        return (int) Math.min(RecordBatch.MAX_PAYLOAD_BYTES, proportional);
    }

    @Override
    public ByteBuffer decompress(CompressionType type, ByteBuffer payload, int maxPayloadBytes)
            throws InvalidBatchException {
        byte[] compressed = new byte[payload.remaining()];
        payload.get(payload.position(), compressed);
        int limitBytes = Math.min(maxPayloadBytes, maxPayloadBytes(compressed.length));
        try {
            return switch (type) {
                case NONE -> ByteBuffer.wrap(compressed);
                case GZIP -> drain(type, new GZIPInputStream(new ByteArrayInputStream(compressed)), limitBytes);
                case SNAPPY -> SnappyStream.decompress(compressed, limitBytes);
                case LZ4 -> drain(type, lz4(compressed), limitBytes);
                case ZSTD -> zstd(compressed, limitBytes);
            };
        } catch (IOException | RuntimeException e) {
            // Codec libraries throw unchecked exceptions for some corrupt input.
            throw new InvalidBatchException(
                    Problem.COMPRESSION, "cannot decompress " + type.optionName() + ": " + e, e);
        }
    }

    private static InputStream lz4(byte[] compressed) throws IOException {
        return new LZ4FrameInputStream(
                new ByteArrayInputStream(compressed),
                LZ4Factory.fastestInstance().safeDecompressor(),
                XXHashFactory.fastestInstance().hash32());
    }

    private static ByteBuffer drain(CompressionType type, InputStream in, int limitBytes)
            throws IOException, InvalidBatchException {
        try (in) {
            byte[] uncompressed = in.readNBytes(limitBytes);
            if (uncompressed.length == limitBytes && in.read() >= 0) {
                throw tooLarge(type, limitBytes);
            }
            return ByteBuffer.wrap(uncompressed);
        }
    }

    /** Sizes the first buffer from the frame's declared content size, capped at a plausible multiple of the input. */
    private static ByteBuffer zstd(byte[] compressed, int limitBytes) throws InvalidBatchException {
        long likelyBytes = Math.max(INITIAL_BUFFER_BYTES, compressed.length * 64L);
        long claimedBytes = Zstd.getFrameContentSize(compressed);
        long guessBytes =
                claimedBytes > 0 ? Math.min(claimedBytes, likelyBytes) : Math.min(likelyBytes, compressed.length * 8L);
        int capacity = (int) Math.max(1, Math.min(limitBytes, guessBytes));
        while (true) {
            byte[] uncompressed = new byte[capacity];
            try {
                long sizeBytes = Zstd.decompressByteArray(uncompressed, 0, capacity, compressed, 0, compressed.length);
                return ByteBuffer.wrap(uncompressed, 0, Math.toIntExact(sizeBytes));
            } catch (ZstdException e) {
                if (e.getErrorCode() != Zstd.errDstSizeTooSmall()) {
                    throw new InvalidBatchException(
                            Problem.COMPRESSION, "cannot decompress zstd: " + e.getMessage(), e);
                }
            }
            if (capacity == limitBytes) {
                throw tooLarge(CompressionType.ZSTD, limitBytes);
            }
            capacity = (int) Math.min(limitBytes, capacity * 4L);
        }
    }

    static InvalidBatchException tooLarge(CompressionType type, int limitBytes) {
        return new InvalidBatchException(
                Problem.PAYLOAD_TOO_LARGE,
                "a " + type.optionName() + " payload decompresses to more than " + limitBytes + " bytes");
    }
}
